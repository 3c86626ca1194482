using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <content>Scrubbing. Corruption is detected and handled as in a normal read.</content>
internal sealed partial class LogMaintenance
{
    /// <summary>
    /// Verifies the due segments sequentially, within the rate limit. Stops early if the log closes. Each segment is verified once per pass
    /// and stamped with the pass's start time.
    /// </summary>
    /// <exception cref="IOException">A disk read failed.</exception>
    public async Task ScrubAsync(long bytesPerSecond, TimeSpan interval, CancellationToken cancellationToken)
    {
        UnixMillis began = UnixMillis.From(environment.Time);
        while (!inbox.IsClosed && log.NextToScrub(began, interval) is { } first)
        {
            ScrubPosition? at = first;
            while (at is { } position)
            {
                ScrubStep step = await environment.Readers.RunAsync(() => log.Scrub(position, StepBytes, began));
                environment.Metrics.Scrubbed(step.Bytes, step.IsDamaged);
                if (step.IsDamaged)
                {
                    Log.ScrubFoundDamage(environment.Logger, partition, position.Segment, log.FirstCorruptOffset);
                    return; // the replica will be rebuilt, unless it is the last copy
                }

                if (step is { Rest: null, Bytes: 0 })
                {
                    return; // the log changed or closed; retry in the next pass
                }

                at = step.Rest;
                await Task.Delay(
                    TimeSpan.FromSeconds((double)Math.Max(step.Bytes, 1) / bytesPerSecond),
                    environment.Time,
                    cancellationToken
                );
            }
        }
    }
}
