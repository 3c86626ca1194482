using GoQueue.Core;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>Corrects the arrival times on which retention is based.</summary>
public static class ArrivalTimes
{
    /// <summary>Moves the arrival of the segments that a slow clock may have dated within a period. Writer only.</summary>
    public static void Shift(PartitionLog log, UnixMillis from, UnixMillis to, long millis)
    {
        foreach (Segment segment in log.AllSegments().Where(one => one.LastArrival >= from && one.LastArrival <= to))
        {
            segment.LastArrival = new UnixMillis(segment.LastArrival.Value + millis);
        }
    }

    /// <summary>Seals the active segment after a period without appends, because only a sealed segment keeps its time through a crash.</summary>
    public static void SealIdle(PartitionLog log, UnixMillis now, long idleMillis)
    {
        if (log.AllSegments()[^1].LastArrival is { IsNone: false } arrival && now.Value - arrival.Value > idleMillis)
        {
            log.SealActive();
        }
    }

    /// <summary>
    /// Returns an upper bound of the last arrival. The time in the index may be too early. So may the limit, if the log comes from another
    /// node or an earlier release; the timestamps of the messages then usually show that.
    /// </summary>
    internal static UnixMillis AfterCrash(Segment segment, UnixMillis? appendLimit, UnixMillis now)
    {
        long seen = Math.Max(segment.LastArrival.Value, segment.LargestTimestamp.Value);
        return appendLimit is { } limit && seen <= limit.Value && limit < now ? limit : now;
    }
}
