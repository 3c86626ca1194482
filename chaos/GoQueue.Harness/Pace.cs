using System.Diagnostics;

namespace GoQueue.Harness;

/// <summary>Paces work at a steady rate. After a stall, it catches up by at most one second's worth.</summary>
internal sealed class Pace(double perSecond)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    private long last = Stopwatch.GetTimestamp();
    private double credit;

    /// <summary>Waits until at least one message is due and returns how many are.</summary>
    public async Task<int> DueAsync(CancellationToken cancellationToken)
    {
        await WaitAsync(cancellationToken);
        int due = (int)credit;
        credit -= due;
        return due;
    }

    /// <summary>Waits for and consumes one permit. Other permits remain for later calls.</summary>
    public async Task NextAsync(CancellationToken cancellationToken)
    {
        await WaitAsync(cancellationToken);
        credit--;
    }

    /// <summary>Runs an action sequentially at the paced rate until cancelled. A running action is not interrupted.</summary>
    public async Task RunAsync(Func<Task> once, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await NextAsync(stop);
                await once();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Cancellation is the normal way to stop.
        }
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // A caller slower than the rate never waits, but must still observe cancellation.
            cancellationToken.ThrowIfCancellationRequested();
            long now = Stopwatch.GetTimestamp();
            credit = Math.Min(credit + (Stopwatch.GetElapsedTime(last, now).TotalSeconds * perSecond), Math.Max(perSecond, 1));
            last = now;
            if (credit >= 1)
            {
                return;
            }

            await Task.Delay(Tick, cancellationToken);
        }
    }
}
