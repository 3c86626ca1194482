using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>The dead-letter queue of a queue. It is stored as the group's dead-letter topic and attempt limit.</summary>
/// <remarks>
/// A standard queue can name itself. Its messages then stay in it, so the group has no attempt limit, and the document stores the policy.
/// </remarks>
/// <param name="Target">The name that the client uses.</param>
internal sealed record RedrivePolicy(string Target, int MaxReceiveCount)
{
    /// <summary>The key in the document that marks a policy which the client has sent without spaces. Needs format level 4.</summary>
    private const string CompactKey = "CompactRedrivePolicy";

    private const int MaxCount = 1000;

    /// <summary>Returns null for a text that removes the policy.</summary>
    public static RedrivePolicy? Parse(string text)
    {
        JsonObject policy =
            text.Length == 0 ? [] : PolicyText.Parse(text) ?? throw Invalid(text, "Redrive policy is not a valid JSON map.");
        if (policy.Count == 0)
        {
            return null;
        }

        string arn = Required("deadLetterTargetArn");
        string count = Required("maxReceiveCount");
        return policy.Count > 2 ? throw Invalid(text, "Only following attributes are supported: [deadLetterTargetArn, maxReceiveCount].")
            : !int.TryParse(count, CultureInfo.InvariantCulture, out int limit) || limit is < 1 or > MaxCount
                ? throw Invalid(text, $"Invalid value for maxReceiveCount, valid values are from 1 to {MaxCount} both inclusive.")
            : new RedrivePolicy(QueueNames.FromArn(arn) ?? throw Invalid(text, "Invalid value for deadLetterTargetArn."), limit);

        string Required(string name) =>
            PolicyText.TextOf(policy[name]) ?? throw Invalid(text, $"Redrive policy does not contain mandatory attribute: {name}.");
    }

    public static RedrivePolicy? Of(SqsQueue queue, ISqsCaller caller) =>
        queue.Settings is { DeadLetterTopic: { } target, MaxAttempts: { } count } ? new RedrivePolicy(caller.ToExternal(target), count)
        : Parse(queue.Attribute(AttributeRules.RedrivePolicy)) is { } own ? own with { Target = queue.Name } // a restore can rename it
        : null;

    /// <summary>Stores the spacing, because clients such as Terraform compare the attribute with the text that they have sent.</summary>
    public static QueueDocument WithSpacingOf(SqsCall call, QueueDocument document, string text)
    {
        bool isCompact =
            text.Length > 0 && !text.Contains(' ', StringComparison.Ordinal) && call.Image.Level >= FeatureLevel.SqsRedriveForms;
        return document with
        {
            Attributes = isCompact ? document.Attributes.SetItem(CompactKey, "true") : document.Attributes.Remove(CompactKey),
        };
    }

    public string ToText(SqsCall call, QueueDocument document) =>
        document.Attributes.ContainsKey(CompactKey) ? ToText(call).Replace(" ", string.Empty, StringComparison.Ordinal) : ToText(call);

    public string ToText(SqsCall call) => $$"""{"deadLetterTargetArn": "{{call.ArnOf(Target)}}", "maxReceiveCount": {{MaxReceiveCount}}}""";

    /// <summary>Checks that the caller may direct a queue's messages to the target, and that the target accepts them.</summary>
    public void Check(SqsCall call, string source)
    {
        string target = call.Caller.ToInternal(Target);
        call.AuthorizeEither(AccessActions.Alter, AccessActions.Publish, ResourceKind.Topic, target);
        SqsException.ThrowIfFailed(call.Caller.AuthorizeCopy(call.Caller.ToInternal(source), target));
        string? problem =
            Target == source && QueueNames.IsFifo(source) ? "A FIFO queue cannot be its own dead-letter queue."
            : Target == source && call.Image.Level < FeatureLevel.SqsRedriveForms
                ? "A queue can name itself only after the upgrade is finalized."
            : call.Find(Target) is not { } queue ? "Dead letter target does not exist."
            : queue.IsFifo != QueueNames.IsFifo(source) ? "Dead-letter queue must be same type of queue as the source."
            : !RedriveAllowPolicy.Allows(queue, source) ? "The RedriveAllowPolicy of the dead-letter queue does not allow this queue."
            : null;
        if (problem is not null)
        {
            throw Invalid(ToText(call), problem);
        }
    }

    private static SqsException Invalid(string text, string reason) => SqsException.Invalid(AttributeRules.RedrivePolicy, text, reason);
}
