using System.Globalization;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>Publish and PublishBatch. Both read the quorum, because a stale routing table would omit a subscriber without an error.</summary>
internal static class PublishApi
{
    public static async Task PublishAsync(SqsCall call)
    {
        Notification message = (await RunAsync(call, isBatch: false))[0];
        if (message.Failure is { } failure)
        {
            throw failure;
        }

        message.WriteResult(call.Response);
    }

    public static async Task PublishBatchAsync(SqsCall call)
    {
        List<Notification> messages = await RunAsync(call, isBatch: true);
        new BatchEntries(call).WriteResults(messages.ConvertAll(static one => one.Failure), i => messages[i].WriteResult(call.Response));
    }

    private static async Task<List<Notification>> RunAsync(SqsCall call, bool isBatch)
    {
        SnsTopic topic;
        List<Notification> messages;
        try
        {
            topic = await SnsTopic.OpenAsync(call, isBatch ? SnsTopic.NameOf(call) : TargetOf(call), AccessActions.Publish);
            messages = isBatch ? ReadBatch(call, topic) : [NotificationReader.Read(call, topic, call.Parameters, position: 0)];
            if (messages.Sum(static message => (long)message.RequestSize) > LimitOf(topic))
            {
                const string Reason = "The length of all the messages put together is more than the limit.";
                throw isBatch
                    ? SnsErrors.Of("BatchRequestTooLong", Reason, cause: ErrorCode.MessageTooLarge)
                    : SnsErrors.Invalid("Message too long", ErrorCode.MessageTooLarge);
            }
        }
        catch (SqsException failure)
        {
            call.Broker.Publishes.Rejected(null, failure.Cause);
            throw;
        }

        return await FanOut.RunAsync(call, topic, messages);
    }

    /// <summary>As at AWS, an invalid entry fails the whole batch.</summary>
    private static List<Notification> ReadBatch(SqsCall call, SnsTopic topic)
    {
        IReadOnlyList<Parameters> entries = call.Parameters.Structures("Entries");
        ValidateIds([.. entries.Select(static entry => entry.Text("Id") ?? string.Empty)]);
        return [.. entries.Select((entry, index) => NotificationReader.Read(call, topic, entry, index + 1))];
    }

    private static string TargetOf(SqsCall call)
    {
        if (call.Parameters.Text("PhoneNumber") is not null)
        {
            throw SnsErrors.Invalid("PhoneNumber Reason: This server does not send SMS");
        }

        if (call.Parameters.Text("TargetArn") is not { Length: > 0 } target)
        {
            return SnsTopic.NameOf(call);
        }

        return target.Contains(":endpoint/", StringComparison.Ordinal)
                ? throw SnsErrors.Invalid("TargetArn Reason: No endpoint found for the target arn specified")
            : call.Parameters.Text("TopicArn") is { Length: > 0 } topic && topic != target
                ? throw SnsErrors.Invalid("TargetArn Reason: TopicArn and TargetArn name different topics")
            : SnsTopic.NameOf(call, "TargetArn");
    }

    private static int LimitOf(SnsTopic topic) =>
        int.Parse(topic.Attribute(TopicAttributes.MaximumMessageSize), CultureInfo.InvariantCulture);

    private static void ValidateIds(string[] ids)
    {
        const string Entry = "The Id of a batch entry in the batch request";
        string? invalid = Array.Find(ids, static id => !QueueNames.IsIdentifier(id));
        (string Code, string Message)? problem =
            ids.Length == 0 ? ("EmptyBatchRequest", "The batch request doesn't contain any entries.")
            : ids.Length > BatchEntries.MaxCount
                ? ("TooManyEntriesInBatchRequest", "The batch request contains more entries than permissible.")
            : ids.Distinct(StringComparer.Ordinal).Count() < ids.Length
                ? ("BatchEntryIdsNotDistinct", "Two or more batch entries in the request have the same Id.")
            : invalid is { Length: > QueueNames.MaxLength } ? ("InvalidBatchEntryId", $"{Entry} is too long: {SqsException.Quote(invalid)}")
            : invalid is not null ? ("InvalidBatchEntryId", $"{Entry} contains an impermissible character: {invalid}")
            : null;
        if (problem is var (code, message))
        {
            throw SnsErrors.Of(code, message);
        }
    }
}
