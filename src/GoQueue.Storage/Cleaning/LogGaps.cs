using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Cleaning;

/// <summary>The offsets below which a log may lack records. They only rise. The properties are thread-safe.</summary>
public sealed class LogGaps
{
    private readonly LogFolder directory;
    private long end;
    private long replayStart;

    internal LogGaps(LogFolder directory, CleanerState stored)
    {
        this.directory = directory;
        end = stored.GapsBelow.Value;
        replayStart = stored.ReplayStart.Value;
    }

    /// <summary>Released records may be missing below this offset, so only a snapshot has their effects.</summary>
    public Offset ReplayStart => new(Volatile.Read(ref replayStart));

    /// <summary>Below this offset, there may be gaps between batches.</summary>
    internal Offset End => new(Volatile.Read(ref end));

    /// <summary>Durably raises <see cref="ReplayStart"/>. Requires format level 6. Writer only.</summary>
    /// <exception cref="DiskFullException">The disk is full. The previous value remains.</exception>
    public void RaiseReplayStart(Offset start)
    {
        if (start > ReplayStart)
        {
            (CleanerState.Load(directory) with { ReplayStart = start }).Store(directory);
            Volatile.Write(ref replayStart, start.Value);
        }
    }

    /// <summary>Call before writing gaps, because recovery treats a gap above <see cref="End"/> as corruption. Writer only.</summary>
    internal void RaiseEnd(Offset offset)
    {
        if (offset > End)
        {
            (CleanerState.Load(directory) with { GapsBelow = offset }).Store(directory);
            AllowBelow(offset);
        }
    }

    /// <summary>Lets readers accept gaps below the offset. The value must already be durable in the cleaner state.</summary>
    internal void AllowBelow(Offset offset) => Volatile.Write(ref end, Math.Max(end, offset.Value));
}
