using GoQueue.Core;

namespace GoQueue.Partitions.Schedule;

/// <summary>A pending delayed message.</summary>
/// <param name="Id">The offset of the record that scheduled the message. Identifies it until delivery, even if it is rescheduled.</param>
/// <param name="Batch">A record batch with this one message; its timestamp is when it was published.</param>
public readonly record struct ScheduledMessage(Offset Id, UnixMillis DueAt, ReadOnlyMemory<byte> Batch)
{
    /// <summary>The rewind count (<see cref="Pending.PendingEntries.RewindCount"/>) when the message was looked up.</summary>
    public int KnownRewinds { get; init; }

    /// <summary>For a recurring schedule, the run time to write in the delivery header instead of <see cref="DueAt"/>.</summary>
    public UnixMillis? RunAt { get; init; }
}
