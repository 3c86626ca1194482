using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>
/// Tracks each lane's delivery rate in messages per second, over a sliding window of about ten seconds. The caller provides time and
/// locking.
/// </summary>
internal sealed class LaneRates
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly long[] before = new long[5]; // counts of the previous window
    private readonly long[] now = new long[5];
    private TimeSpan began;

    public void Add(PriorityLane lane, int messages, TimeSpan at)
    {
        AdvanceWindow(at);
        now[(int)lane] += messages;
    }

    /// <summary>Returns the rate. The previous window is weighted by its overlap with the last ten seconds.</summary>
    public double Of(PriorityLane lane, TimeSpan at)
    {
        AdvanceWindow(at);
        return (now[(int)lane] + (before[(int)lane] * (1 - ((at - began) / Window)))) / Window.TotalSeconds;
    }

    private void AdvanceWindow(TimeSpan at)
    {
        if (at - began < Window)
        {
            return;
        }

        bool isNext = at - began < 2 * Window;
        for (int lane = 0; lane < now.Length; lane++)
        {
            before[lane] = isNext ? now[lane] : 0;
            now[lane] = 0;
        }

        began = isNext ? began + Window : at;
    }
}
