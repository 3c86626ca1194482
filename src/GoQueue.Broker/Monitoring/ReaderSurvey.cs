using GoQueue.Broker.Backups;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// Reports to <see cref="TopicReaders"/> which groups have an offset in any partition of a topic. For an undeclared group without members,
/// these offsets are the only record of its subscription.
/// </summary>
internal sealed class ReaderSurvey(PartitionTable partitions, IMetadataLog metadata, IPartitionRequests routes)
{
    private const int MaxConcurrentTopics = 64;
    private const int MaxConcurrentPartitions = 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        if (image.Level < FeatureLevel.Backups || !TopicReaders.NeedSurvey(image))
        {
            return;
        }

        IEnumerable<Task> surveys = partitions
            .InOrder()
            .Where(loop => IsDue(image, loop))
            .GroupBy(static loop => loop.Partition.Topic)
            .Select(topic => SurveyAsync(topic.Key, [.. topic], cancellationToken));
        foreach (Task[] running in surveys.Chunk(MaxConcurrentTopics))
        {
            await TaskWaiting.AllAsync(running);
        }
    }

    /// <summary>Surveys for one partition that cannot wait for the next maintenance pass.</summary>
    public Task RunAsync(TopicPartition partition) =>
        metadata.Image is var image
        && TopicReaders.NeedSurvey(image)
        && partitions.TryGet(partition, out PartitionLoop? loop, out _)
        && IsDue(image, loop)
            ? SurveyAsync(loop.Partition.Topic, [loop], CancellationToken.None)
            : Task.CompletedTask;

    /// <summary>An added partition also needs its readers to count their first loss, which gives them offsets.</summary>
    private static bool IsDue(MetadataImage image, PartitionLoop loop) =>
        loop.LeadingEpoch != LeaderEpoch.None
        && loop.LogStart < loop.HighWatermark
        && loop.Topic.CleanupPolicy.Deletes()
        && image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic)
        && topic.Partitions.Count > 1
        && (
            loop.Topic is { KeepUnsettled: true } or { DeleteSettledAfterMillis: >= 0 }
            || loop.Retention.Readers.IsSurveyWanted
            || (
                (loop.LogStart == Offset.Zero || !loop.Retention.Readers.HasSurvey)
                && image.TryGetPartition(loop.Partition, out PartitionImage? partition)
                && partition.Origin is not null
            )
            || DeliveryPolicy.QueueOwning(image, topic.Id) is not null
        );

    /// <summary>Reports nothing unless every partition responds.</summary>
    private async Task SurveyAsync(TopicId id, PartitionLoop[] led, CancellationToken cancellationToken)
    {
        Offset[] ends = Array.ConvertAll(led, static loop => loop.HighWatermark);
        if (!metadata.Image.TryGetTopic(id, out TopicImage? topic))
        {
            return;
        }

        HashSet<GroupId> groups = [];
        foreach (
            Task<List<GroupId>?>[] running in topic
                .PartitionIds()
                .Select(one => AskAsync(one, cancellationToken))
                .Chunk(MaxConcurrentPartitions)
        )
        {
            await TaskWaiting.AllAsync(running);
            foreach (Task<List<GroupId>?> query in running)
            {
                if (await query is not { } found)
                {
                    return;
                }

                groups.UnionWith(found);
            }
        }

        foreach ((PartitionLoop loop, Offset end) in led.Zip(ends))
        {
            loop.Retention.Readers.RecordSurvey(groups, end);
        }
    }

    /// <summary>Uses the export of cursors, because it lists the groups and confirms the leadership.</summary>
    private async Task<List<GroupId>?> AskAsync(TopicPartition partition, CancellationToken cancellationToken)
    {
        List<GroupId> groups =
        [
            .. metadata.Image.Offsets.In(partition).Where(static one => !one.Offset.IsNone).Select(static one => one.Group),
        ];
        PartitionOperation query = new(OperationKind.ExportCursors, default) { IsIdempotent = true, Timeout = Timeout };
        do
        {
            using OperationReply reply = await routes.OperateAsync(partition, query, cancellationToken);
            if (reply.Error.Code != ErrorCode.None || !ExportChunk.Read(reply.Body.Span).TryGet(out ExportChunk? chunk, out _))
            {
                return null;
            }

            foreach (string name in chunk.Groups)
            {
                if (!metadata.Image.TryGetGroup(name, out GroupImage? group))
                {
                    return null; // one of the two nodes has stale metadata
                }

                groups.Add(group.Id);
            }

            query = query with { Body = chunk.Next };
        } while (!query.Body.IsEmpty);
        return groups;
    }
}
