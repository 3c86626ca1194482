using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// A <see cref="RateBucket"/> to which partitions return unused tokens after a delay. The bucket refills meanwhile, so a full refund could
/// exceed the burst. A refund therefore never goes beyond the state that the later grants alone would have left. Not thread-safe.
/// </summary>
internal sealed class SharedRateBucket
{
    private readonly Dictionary<TopicPartition, RateBucket> laterGrants = [];
    private RateBucket bucket = RateBucket.Full;

    public TimeSpan NextTokenAt(DeliveryRate? rate) => bucket.NextTokenAt(rate);

    public int Available(DeliveryRate? rate, TimeSpan now) => bucket.Available(rate, now);

    /// <summary>Applies the current rate and returns the request's unused tokens.</summary>
    public void Refund(PermitRequest request, DeliveryRate? rate, TimeSpan now)
    {
        if (request.Unused > 0 && laterGrants.TryGetValue(request.Partition, out RateBucket floor) && floor.FullAt < bucket.FullAt)
        {
            RateBucket refunded = bucket.Refund(rate, request.Unused, now);
            bucket = refunded.FullAt > floor.FullAt ? refunded : floor;
        }

        bucket = bucket.Adjust(rate, now);
    }

    /// <summary>Applies a grant of an earlier coordinator.</summary>
    public void Restore(TimeSpan fullAt)
    {
        if (fullAt > bucket.FullAt)
        {
            bucket = new RateBucket(fullAt);
        }
    }

    public void Take(PermitRequest request, DeliveryRate rate, int count, TimeSpan now)
    {
        bucket = bucket.Take(rate, count, now);
        foreach (TopicPartition partition in laterGrants.Keys)
        {
            ref RateBucket floor = ref CollectionsMarshal.GetValueRefOrNullRef(laterGrants, partition);
            floor = floor.Take(rate, count, now);
            if (floor.FullAt >= bucket.FullAt)
            {
                laterGrants.Remove(partition); // nothing is left to refund
            }
        }

        if (!request.HasOpenGrant)
        {
            laterGrants[request.Partition] = RateBucket.Full;
        }
    }
}
