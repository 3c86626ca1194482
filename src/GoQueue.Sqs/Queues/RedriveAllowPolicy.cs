using System.Text.Json.Nodes;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>The attribute that restricts which queues can name a queue as their dead-letter queue.</summary>
internal static class RedriveAllowPolicy
{
    private const int MaxSources = 10;

    public static string Normalize(string text)
    {
        if (text.Length == 0 || PolicyText.Parse(text) is { Count: 0 })
        {
            return string.Empty;
        }

        bool isValid =
            PolicyText.Parse(text) is { } policy
            && (PermissionOf(policy), SourcesOf(policy)) switch
            {
                ("allowAll" or "denyAll", var sources) => sources.Length == 0,
                ("byQueue", var sources) => sources.Length is > 0 and <= MaxSources && !sources.Contains(null),
                _ => false,
            };
        return isValid
            ? text
            : throw SqsException.Invalid(
                AttributeRules.RedriveAllowPolicy,
                text,
                $"redrivePermission must be allowAll, denyAll or byQueue. Only byQueue takes sourceQueueArns, with 1 to {MaxSources} ARNs."
            );
    }

    public static bool Allows(SqsQueue target, string source) =>
        PolicyText.Parse(target.Attribute(AttributeRules.RedriveAllowPolicy)) is not { } policy
        || PermissionOf(policy) == "allowAll"
        || SourcesOf(policy).Contains(source);

    private static string? PermissionOf(JsonObject policy) => PolicyText.TextOf(policy["redrivePermission"]);

    private static string?[] SourcesOf(JsonObject policy) =>
        [
            .. (policy["sourceQueueArns"] as JsonArray ?? []).Select(static arn =>
                QueueNames.FromArn(PolicyText.TextOf(arn) ?? string.Empty)
            ),
        ];
}
