using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>The limit state of one message key, and its parked messages in order of priority and offset.</summary>
internal sealed class ThrottledKey(long hash)
{
    /// <summary>Offsets are below 2^61, so a position holds the priority rank in its top three bits.</summary>
    private const int RankShift = 61;

    // Runs as lengths by position. The newest run is stored inline, so that it can grow and most keys need no queue.
    private PriorityQueue<int, ulong>? older;
    private ulong newest;
    private int newestCount;

    public long Hash => hash;

    public RateBucket Bucket { get; set; } = RateBucket.Full;

    public int InFlight { get; set; }

    /// <summary>Messages that are no longer parked but have not been leased yet.</summary>
    public int Released { get; set; }

    /// <summary>When the key's next token is due, if a timer is set.</summary>
    public TimeSpan TimerAt { get; set; } = TimeSpan.MaxValue;

    public bool IsQueuedForRemoval { get; set; }

    public int Runs => (older?.Count ?? 0) + (newestCount > 0 ? 1 : 0);

    /// <summary>The next parked message; only valid while there is one.</summary>
    public Offset First => new((long)(Head & ((1UL << RankShift) - 1)));

    private ulong Head =>
        Math.Min(
            newestCount > 0 ? newest : ulong.MaxValue,
            older is not null && older.TryPeek(out _, out ulong first) ? first : ulong.MaxValue
        );

    public bool HasParkedBefore(Offset message, PriorityLane lane) => Runs > 0 && Head < PositionOf(message, lane);

    public void Park(Offset message, PriorityLane lane)
    {
        ulong position = PositionOf(message, lane);
        if (newestCount > 0 && (position != newest + (ulong)newestCount || newestCount == int.MaxValue))
        {
            (older ??= new()).Enqueue(newestCount, newest);
            newestCount = 0;
        }

        newest = newestCount++ == 0 ? position : newest;
    }

    /// <summary>Removes the first parked message or, if it is below the floor, all messages of its run that are.</summary>
    public MessageRun Take(Offset floor)
    {
        (ulong head, Offset first) = (Head, First);
        bool isNewest = newestCount > 0 && head == newest;
        int length = isNewest ? newestCount : older!.Dequeue();
        int count = (int)Math.Clamp(floor - first, 1, length);
        if (isNewest)
        {
            (newest, newestCount) = (head + (ulong)count, length - count);
        }
        else if (count < length)
        {
            older!.Enqueue(length - count, head + (ulong)count);
        }

        return new MessageRun(first, count, new DeliveryAttempts { Lane = LaneShares.Order[head >> RankShift] });
    }

    private static ulong PositionOf(Offset message, PriorityLane lane) =>
        ((ulong)Array.IndexOf(LaneShares.Order, lane) << RankShift) | (ulong)message.Value;
}
