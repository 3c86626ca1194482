using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>Queries the leaders for the backlog per priority.</summary>
internal sealed class LaneQueries(IPartitionRoutes routes, IMetadataLog metadata)
{
    private const int MaxConcurrentQueries = 64;

    public async ValueTask<Result<IReadOnlyList<LaneStatistics>>> DescribeLanesAsync(
        string? topic,
        string? group,
        CancellationToken cancellationToken
    )
    {
        TopicImage? only = null;
        if (topic is not null && !metadata.Image.TryGetTopic(topic, out only))
        {
            return metadata.Image.ValidateTopicName(topic) ?? new Error(ErrorCode.UnknownTopic, $"topic '{topic}' does not exist");
        }

        if (group is not null && !metadata.Image.TryGetGroup(group, out _))
        {
            return new Error(ErrorCode.UnknownGroup, $"group '{group}' does not exist");
        }

        List<LaneStatistics> found = [];
        IEnumerable<TopicImage> topics = only is not null
            ? [only]
            : metadata.Image.Topics.Where(static one => !DeadLetterTopic.IsDeadLetterTopic(one.Name));
        foreach (TopicPartition[] some in topics.SelectMany(TopicPartitions.PartitionIds).Chunk(MaxConcurrentQueries))
        {
            LaneStatistics[][] responses = new LaneStatistics[some.Length][];
            await TaskWaiting.AllAsync(
                some.Select(async (partition, i) => responses[i] = await DescribeLanesAsync(partition, cancellationToken))
            );
            found.AddRange(
                responses
                    .SelectMany(static response => response)
                    .Where(one => group is null || one.Group == group || one.Error.Code != ErrorCode.None)
            );
        }

        return found;
    }

    private async Task<LaneStatistics[]> DescribeLanesAsync(TopicPartition partition, CancellationToken cancellationToken)
    {
        string topic = metadata.Image.NameOf(partition.Topic);
        using OperationReply reply = await routes.OperateAsync(partition, LanesReply.Query, cancellationToken);
        return reply.Error.Code == ErrorCode.None && LanesReply.Read(reply.Body.Span) is { } lanes
            ?
            [
                .. lanes
                    .Groups.Where(one => IsKnown(one.Group))
                    .Select(one => new LaneStatistics(topic, partition.Partition, NameOf(one.Group), one.Lanes, default)),
            ]
            :
            [
                new LaneStatistics(
                    topic,
                    partition.Partition,
                    null,
                    [],
                    reply.Error.Code != ErrorCode.None
                        ? reply.Error
                        : new Error(ErrorCode.Internal, "the leader returned an unexpected response to a request for statistics")
                ),
            ];
    }

    /// <summary>Filters out recently deleted groups, which may still have offsets.</summary>
    private bool IsKnown(GroupId group) => group == default || NameOf(group) is not null;

    private string? NameOf(GroupId group) => metadata.Image.TryGetGroup(group, out GroupImage? image) ? image.Name : null;
}
