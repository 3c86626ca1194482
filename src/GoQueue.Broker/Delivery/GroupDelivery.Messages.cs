using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>Reports the group's state for individual messages, for inspection tools.</summary>
internal sealed partial class GroupDelivery
{
    public InFlightMessages[] InFlightWithin(Offset from, Offset upTo)
    {
        lock (gate)
        {
            TimeSpan now = Now;
            return
            [
                .. leases
                    .Within(from, upTo)
                    .Take(GroupInspection.MaxRanges)
                    .Select(lease => new InFlightMessages(
                        new OffsetRange(lease.First, lease.End),
                        lease.History.Deliveries,
                        lease.Consumer,
                        lease.ExpiresAt == TimeSpan.MaxValue ? -1 : (long)Math.Max(0, (lease.ExpiresAt - now).TotalMilliseconds),
                        lease.Delivery
                    )),
            ];
        }
    }
}
