using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Schedule;

/// <summary>The properties of a <see cref="RecurringSchedule"/> that require format level 3, as records and requests encode them.</summary>
public readonly record struct ScheduleStatus(bool IsPaused, bool IsPinned, bool IsMoving, UnixMillis LastRun, long ManualRunId)
{
    public static readonly ScheduleStatus None = new(false, false, false, UnixMillis.None, 0);

    private const int Paused = 1;
    private const int Pinned = 2;
    private const int Moving = 4;

    public static ScheduleStatus Read(ref FieldReader from)
    {
        (int flags, UnixMillis lastRun, long runId) = (from.ReadByte(), new UnixMillis(from.ReadInt64()), from.ReadInt64());
        if (flags > (Paused | Pinned | Moving) || lastRun < UnixMillis.None)
        {
            from.Break();
        }

        return new ScheduleStatus((flags & Paused) != 0, (flags & Pinned) != 0, (flags & Moving) != 0, lastRun, runId);
    }

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteByte((byte)((IsPaused ? Paused : 0) | (IsPinned ? Pinned : 0) | (IsMoving ? Moving : 0)));
        to.WriteInt64(LastRun.Value);
        to.WriteInt64(ManualRunId);
    }
}
