using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Forwarding;

/// <summary>Finds message ids in the deduplication windows of a topic's other partitions.</summary>
public static class MessageIdLookup
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the stored messages with their partitions. Omits the partitions that do not respond.</summary>
    public static async Task<List<DeduplicatedMessage>> FindElsewhereAsync(
        IPartitionRoutes routes,
        TopicImage topic,
        PartitionIndex own,
        IReadOnlyList<IdHash> ids
    )
    {
        MessageIdQuery query = new(topic.Partitions.Count, ids);
        DeduplicatedMessage[][] found = new DeduplicatedMessage[topic.Partitions.Count][];
        await TaskWaiting.AllAsync(Enumerable.Range(0, found.Length).Select(AskAsync));
        return [.. found.SelectMany(static some => some)];

        async Task AskAsync(int index)
        {
            TopicPartition partition = new(topic.Id, new PartitionIndex(index));
            found[index] = [];
            if (partition.Partition != own && !routes.HasOutage(partition))
            {
                using OperationReply reply = await routes.OperateAsync(
                    partition,
                    query.ToOperation() with
                    {
                        Timeout = Timeout,
                    },
                    CancellationToken.None
                );
                found[index] = Array.ConvertAll(query.ReadReply(reply.Body.Span) ?? [], one =>
                    one with
                    {
                        Partition = partition.Partition,
                    }
                );
            }
        }
    }
}
