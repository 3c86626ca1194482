using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Broker.Journaling;

/// <summary>Decides whether small writes should use the journal. Thread-safe.</summary>
internal sealed class JournalPolicy(JournalMode mode, IMetadataLog metadata, TimeProvider time)
{
    private int flushing;
    private long concurrentUntil = long.MinValue;

    public bool WantsJournal =>
        (mode == JournalMode.On || (mode == JournalMode.Auto && time.GetTimestamp() < Volatile.Read(ref concurrentUntil)))
        && metadata.Image.Level >= FeatureLevel.Journal;

    /// <summary>Call before a small write that does not use the journal, and <see cref="EndDirectWrite"/> after its flush.</summary>
    public void BeginDirectWrite() => RecordWaiting(Interlocked.Increment(ref flushing));

    public void EndDirectWrite() => Interlocked.Decrement(ref flushing);

    /// <summary>Records how many partitions wait for a flush. Two or more turn the journal on for a second.</summary>
    public void RecordWaiting(int partitions)
    {
        if (partitions > 1)
        {
            Volatile.Write(ref concurrentUntil, time.GetTimestamp() + time.TimestampFrequency);
        }
    }
}
