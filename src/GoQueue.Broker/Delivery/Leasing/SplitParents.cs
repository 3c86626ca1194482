using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Checks whether an order-preserving group may start an added partition. It must first settle the messages written to the ancestor
/// partitions before the split (Z2, Z4).
/// </summary>
internal sealed class SplitParents(IMetadataLog metadata, Func<IPartitionRoutes> routes, Func<GroupPositions> positions)
{
    public async ValueTask<bool> AreDoneAsync(TopicPartition partition, GroupId group)
    {
        while (metadata.Image.TryGetPartition(partition, out PartitionImage? image) && image.Origin is { } origin)
        {
            partition = partition with { Partition = origin.Parent };
            if (origin.End.IsNone)
            {
                return false;
            }

            Result<long> unsettled = await positions().CountUnsettledAsync(group, partition, origin.End, CancellationToken.None);
            if (!unsettled.IsOk || unsettled.Value != 0)
            {
                return false;
            }
        }

        return true;
    }

    public bool HasParent(TopicPartition partition) =>
        metadata.Image.TryGetPartition(partition, out PartitionImage? image) && image.Origin is not null;

    /// <summary>Returns the hashes of the keys with unsettled messages from before the split; null if unknown or too many.</summary>
    public async ValueTask<HashSet<uint>?> FindUnsettledKeysAsync(TopicPartition partition, GroupId group, int maxKeys)
    {
        HashSet<uint> keys = [];
        while (metadata.Image.TryGetPartition(partition, out PartitionImage? image) && image.Origin is { } origin)
        {
            partition = partition with { Partition = origin.Parent };
            if (origin.End.IsNone)
            {
                return null;
            }

            for (Offset from = Offset.Zero, next; from < origin.End; from = next)
            {
                using OperationReply reply = await routes()
                    .OperateAsync(partition, new UnsettledKeysQuery(group, from, origin.End).ToOperation(), CancellationToken.None);
                next = UnsettledKeysQuery.ReadReply(reply.Body.Span, keys);
                if (next <= from || keys.Count > maxKeys)
                {
                    return null;
                }
            }
        }

        return keys;
    }
}
