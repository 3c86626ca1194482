using System.Text.Json.Nodes;
using GoQueue.Metadata.Access;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>AddPermission and RemovePermission, which edit the <see cref="QueuePolicy"/>.</summary>
internal static class PermissionApi
{
    private const int MaxActions = 7;
    private const int AccountLength = 12;

    private static readonly string[] SharedActions =
    [
        "*",
        "ChangeMessageVisibility",
        "DeleteMessage",
        "GetQueueAttributes",
        "GetQueueUrl",
        "ListDeadLetterSourceQueues",
        "PurgeQueue",
        "ReceiveMessage",
        "SendMessage",
    ];

    public static async Task AddAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Alter);
        string label = call.Parameters.RequiredText("Label");
        IReadOnlyList<string> accounts = call.Parameters.Texts("AWSAccountIds");
        IReadOnlyList<string> actions = call.Parameters.Texts("Actions");
        Validate(label, accounts, actions);
        await ChangeAsync(call, queue, statements =>
        {
            if (statements.Exists(statement => HasLabel(statement, label)))
            {
                throw SqsException.Invalid("Label", label, "Already exists.");
            }

            statements.Add(
                new JsonObject
                {
                    ["Sid"] = label,
                    ["Effect"] = "Allow",
                    ["Principal"] = new JsonObject { ["AWS"] = OneOrList([.. accounts.Select(static id => $"arn:aws:iam::{id}:root")]) },
                    ["Action"] = OneOrList([.. actions.Select(static action => $"SQS:{action}")]),
                    ["Resource"] = call.ArnOf(queue.Name),
                }
            );
        });
    }

    public static async Task RemoveAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenAsync(AccessActions.Alter);
        string label = call.Parameters.RequiredText("Label");
        await ChangeAsync(call, queue, statements =>
        {
            if (statements.RemoveAll(statement => HasLabel(statement, label)) == 0)
            {
                throw SqsException.Invalid("Label", label, "can't find label.");
            }
        });
    }

    private static void Validate(string label, IReadOnlyList<string> accounts, IReadOnlyList<string> actions)
    {
        if (!QueueNames.IsIdentifier(label))
        {
            throw SqsException.Invalid(
                "Label",
                label,
                "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length."
            );
        }

        if (actions.Count == 0)
        {
            throw SqsException.Missing("Actions");
        }

        if (accounts.Count == 0 || accounts.Any(static id => id.Length != AccountLength || !id.All(char.IsAsciiDigit)))
        {
            throw SqsException.Invalid("PrincipalId", $"[{string.Join(", ", accounts)}]", "Unable to verify.");
        }

        if (actions.Count > MaxActions)
        {
            throw new SqsException(SqsErrorCode.OverLimit, $"{actions.Count} Actions were found, maximum allowed is {MaxActions}.");
        }

        if (actions.FirstOrDefault(static action => !SharedActions.Contains(action)) is { } other)
        {
            throw SqsException.Invalid("ActionName", $"SQS:{other}", "Only the queue owner is allowed to invoke this action.");
        }
    }

    private static Task ChangeAsync(SqsCall call, SqsQueue queue, Action<List<JsonNode?>> change) =>
        queue.ChangeDocumentAsync(call, stored =>
        {
            JsonObject policy = PolicyText.Parse(stored.Attributes.GetValueOrDefault(AttributeRules.Policy, string.Empty))
                ?? new JsonObject { ["Version"] = "2008-10-17", ["Id"] = $"{call.ArnOf(queue.Name)}/SQSDefaultPolicy" };
            List<JsonNode?> statements = QueuePolicy.StatementsOf(policy).ConvertAll(static statement => statement?.DeepClone());
            change(statements);
            policy["Statement"] = new JsonArray([.. statements]);
            return stored with
            {
                Attributes =
                    statements.Count == 0
                        ? stored.Attributes.Remove(AttributeRules.Policy)
                        : stored.Attributes.SetItem(AttributeRules.Policy, QueuePolicy.Normalize(policy.ToJsonString())),
                ModifiedMs = call.Now.Value,
            };
        });

    private static bool HasLabel(JsonNode? statement, string label) => PolicyText.TextOf((statement as JsonObject)?["Sid"]) == label;

    private static JsonNode OneOrList(string[] values) =>
        values is [string one] ? JsonValue.Create(one) : new JsonArray([.. values.Select(static value => JsonValue.Create(value))]);
}
