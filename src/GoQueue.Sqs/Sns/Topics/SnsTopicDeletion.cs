using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Sqs.Sns.Topics;

/// <summary>Deletes an SNS topic with its subscriptions and its log, for any interface.</summary>
public static class SnsTopicDeletion
{
    /// <summary>The log goes first, so that a repeated request still finds the topic. Errors: those of the metadata log.</summary>
    public static async ValueTask<Error> RunAsync(BrokerApi broker, GroupImage topic)
    {
        Error error = await DeleteLogAsync(broker, topic.Name);
        if (error.Code == ErrorCode.None)
        {
            error = await broker.Groups.DeleteIfAsync(topic.Name, now => now.Id == topic.Id, CancellationToken.None);
        }

        // A concurrent publish can have created the log again.
        return error.Code is not (ErrorCode.None or ErrorCode.UnknownGroup) ? error
            : broker.Metadata.Image.TryGetGroup(topic.Name, out _) ? default
            : await DeleteLogAsync(broker, topic.Name);
    }

    private static async ValueTask<Error> DeleteLogAsync(BrokerApi broker, string name) =>
        SnsLogs.Find(broker.Metadata.Image, name) is { } log
        && (await broker.Topics.DeleteByIdAsync(log.Id, CancellationToken.None)).Error is { Code: not ErrorCode.UnknownTopic } error
            ? error
            : default;
}
