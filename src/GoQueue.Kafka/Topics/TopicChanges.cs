using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal static class TopicChanges
{
    /// <summary>Applies a topic change. A dry run applies it to a copy of the current metadata, so the same checks run.</summary>
    public static async ValueTask<Result<TopicImage>> ChangeTopicAsync(
        this IKafkaBroker broker,
        bool isDryRun,
        Func<ITopicRequests, ValueTask<Result<TopicImage>>> change,
        CancellationToken cancellationToken
    )
    {
        if (!isDryRun)
        {
            return await change(broker.Topics);
        }

        TopicImage? topic = null;
        Error error = (
            await broker.Planner.DryRunAsync(
                async copy => (await change(copy.Topics)).TryGet(out topic, out Error rejection) ? null : rejection,
                cancellationToken
            )
        ).Error;
        return error.Code == ErrorCode.None ? topic! : error;
    }
}
