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
}
