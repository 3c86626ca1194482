using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Whether a group that keeps the order of keys may begin with an added partition: it has done what the keys left behind in the partitions they came from (Z2, Z4).
/// </summary>
internal sealed class SplitParents(IMetadataLog metadata, Func<IPartitionRoutes> routes)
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

            using OperationReply reply = await routes().OperateAsync(partition, new UnsettledQuestion(group, origin.End).ToOperation(), CancellationToken.None);
            if (reply.Error.Code != ErrorCode.None || UnsettledQuestion.ReadReply(reply.Body.Span) != 0)
            {
                return false;
            }
        }

        return true;
    }
}
