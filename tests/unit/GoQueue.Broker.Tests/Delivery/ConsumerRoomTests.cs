using GoQueue.Broker.Delivery.Polling;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What a consumer may still lease, by the numbers of several leaders.</summary>
public sealed class ConsumerRoomTests
{
    private static readonly NodeId One = new("n1");
    private static readonly NodeId Other = new("n2");

    [Fact]
    public void A_full_consumer_does_not_listen_to_a_leader_whose_number_is_old()
    {
        ConsumerLeaseLimit room = new();
        room.BeginPoll(10, [], 0);
        room.UpdateCount(One, 4, 0);
        room.UpdateCount(Other, 6, 0);
        Assert.Equal((true, 4, 6), (room.IsFull, room.WakeThresholdFor(One), room.WakeThresholdFor(Other)));

        room.MarkUnresponsive(Other);
        Assert.Equal((4, 0), (room.WakeThresholdFor(One), room.WakeThresholdFor(Other)));

        room.UpdateCount(One, 3, 0);
        Assert.Equal((false, 7), (room.IsFull, room.WakeThresholdFor(Other)));
    }
}
