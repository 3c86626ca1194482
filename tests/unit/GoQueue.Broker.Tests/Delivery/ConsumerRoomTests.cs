using GoQueue.Broker.Delivery;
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
        ConsumerRoom room = new();
        room.Use(10, [], 0);
        room.Told(One, 4, 0);
        room.Told(Other, 6, 0);
        Assert.Equal((true, 4, 6), (room.IsFull, room.LeftTo(One), room.LeftTo(Other)));

        room.NotTold(Other);
        Assert.Equal((4, 0), (room.LeftTo(One), room.LeftTo(Other)));

        room.Told(One, 3, 0);
        Assert.Equal((false, 7), (room.IsFull, room.LeftTo(Other)));
    }
}
