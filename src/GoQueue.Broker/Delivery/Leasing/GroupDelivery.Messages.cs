using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Reports the group's state for individual messages, for inspection tools.</summary>
internal sealed partial class GroupDelivery
{
    public InFlightMessages[] InFlightWithin(Offset from, Offset upTo)
    {
        lock (gate)
        {
            return GroupInspection.InFlightWithin(leases, from, upTo, Now);
        }
    }
}
