using System.IO.Enumeration;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using GoQueue.Core;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>
/// The Policy attribute of a queue or an SNS topic. Only the statements that deny requests without TLS are enforced. The others are stored
/// for the frameworks that write them.
/// </summary>
internal static class QueuePolicy
{
    private const string SecureTransport = "aws:SecureTransport";

    private static readonly ConditionalWeakTable<string, string[]> ActionsThatNeedTls = [];

    /// <summary>Rejects a policy with any other denial, because its author would rely on it.</summary>
    public static string Normalize(string text)
    {
        if (text.Length == 0)
        {
            return text;
        }

        JsonObject policy = PolicyText.Parse(text)
            ?? throw AttributeRules.Invalid(AttributeRules.Policy, $"Must be a JSON object of at most {PolicyText.MaxBytes} bytes.");
        return StatementsOf(policy)
            .TrueForAll(static one => one is JsonObject fields && (Is(fields["Effect"], "Allow") || RequiresTls(fields)))
            ? text
            : throw AttributeRules.Invalid(
                AttributeRules.Policy,
                $"This server enforces only a Deny for the Principal * with the condition that {SecureTransport} is false. Use a deny ACL for others."
            );
    }

    public static bool RequiresTls(string policy) => FindActions(policy).Length > 0;

    /// <summary>Rejects a request that the policy permits only with TLS.</summary>
    public static void CheckTransport(SqsCall call, string? policy)
    {
        if (
            string.IsNullOrEmpty(policy)
            || ActionsThatNeedTls.GetValue(policy, FindActions) is not [_, ..] patterns
            || call.Caller.IsSecure
        )
        {
            return;
        }

        // As at AWS, a batch needs the permission of its entries.
        SqsOperation operation = call.Request.Operation;
        string action = $"{(operation.IsSns ? "sns" : "sqs")}:{operation.Name.Replace("Batch", string.Empty, StringComparison.Ordinal)}";
        if (Array.Exists(patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, action)) && !OnlySetsPolicy(call))
        {
            throw SqsException.From(
                new Error(
                    ErrorCode.PermissionDenied,
                    $"The policy of the resource denies {action} without TLS. Use an https endpoint, or change the policy."
                )
            );
        }
    }

    /// <summary>A single statement needs no list.</summary>
    public static List<JsonNode?> StatementsOf(JsonObject policy) => ItemsOf(policy["Statement"]);

    /// <summary>This request stays possible, because a server without TLS could otherwise never use the resource again.</summary>
    private static bool OnlySetsPolicy(SqsCall call) =>
        call.Request.Operation.Name switch
        {
            "SetQueueAttributes" => call.Parameters.TextMap("Attributes").All(static one => one.Key == AttributeRules.Policy),
            "SetTopicAttributes" => call.Parameters.Text("AttributeName") == AttributeRules.Policy,
            _ => false,
        };

    private static string[] FindActions(string policy) =>
        [
            .. StatementsOf(PolicyText.Parse(policy) ?? [])
                .OfType<JsonObject>()
                .Where(RequiresTls)
                .SelectMany(static statement => ItemsOf(statement["Action"]))
                .Select(PolicyText.TextOf)
                .OfType<string>(),
        ];

    /// <summary>The Resource is ignored, because a policy applies only to its own queue or topic.</summary>
    private static bool RequiresTls(JsonObject statement) =>
        Is(statement["Effect"], "Deny")
        && statement.All(static field => field.Key is "Sid" or "Effect" or "Principal" or "Action" or "Resource" or "Condition")
        && Is(
            statement["Principal"] is JsonObject { Count: 1 } principals ? principals["AWS"] ?? principals["*"] : statement["Principal"],
            "*"
        )
        && ItemsOf(statement["Action"]) is [_, ..] actions
        && actions.TrueForAll(static action => action is JsonValue)
        && statement["Condition"] is JsonObject conditions
        && conditions.All(static one => one is { Key: "Bool" or "BoolIfExists", Value: JsonObject })
        && conditions.SelectMany(static one => one.Value!.AsObject()).ToList() is var tests
        && tests.Exists(static test => Is(test.Key, SecureTransport))
        && tests.TrueForAll(static test =>
            Is(test.Value, "false") && (Is(test.Key, SecureTransport) || Is(test.Key, "aws:PrincipalIsAWSService"))
        );

    private static bool Is(JsonNode? value, string text) =>
        ItemsOf(value) is [var one] && text.Equals(PolicyText.TextOf(one), StringComparison.OrdinalIgnoreCase);

    private static List<JsonNode?> ItemsOf(JsonNode? value) =>
        value switch
        {
            null => [],
            JsonArray list => [.. list],
            _ => [value],
        };
}
