using System.Diagnostics.Metrics;
using GoQueue.Storage.Journal;

namespace GoQueue.Broker.Journaling;

/// <summary>Metrics of the shared journal. Updated per frame, never per message.</summary>
internal sealed class JournalMetrics(Meter meter)
{
    private readonly Counter<long> frames = meter.CreateCounter<long>("goqueue.journal.flushes", null, "Fsyncs of the shared journal.");
    private readonly Counter<long> entries = meter.CreateCounter<long>(
        "goqueue.journal.entries",
        null,
        "Partition writes that the journal made durable."
    );
    private readonly Counter<long> bytes = meter.CreateCounter<long>(
        "goqueue.journal.written.bytes",
        "By",
        "Bytes of batches written to the journal."
    );
    private readonly Counter<long> segmentFlushes = meter.CreateCounter<long>(
        "goqueue.journal.segment.flushes",
        null,
        "Segment flushes that the journal requested, by cause."
    );
    private readonly Counter<long> failures = meter.CreateCounter<long>(
        "goqueue.journal.failures",
        null,
        "Errors that stopped the journal until the next start."
    );

    public void Observe(SharedJournal journal)
    {
        meter.CreateObservableGauge("goqueue.journal.size.bytes", () => journal.SizeBytes, "By", "Size of the journal files.");
        meter.CreateObservableGauge(
            "goqueue.journal.buffered.bytes",
            () => journal.BufferedBytes,
            "By",
            "Memory of journaled batches that are not yet in their segments."
        );
    }

    public void FrameWritten(int entryCount, int byteCount)
    {
        frames.Add(1);
        entries.Add(entryCount);
        bytes.Add(byteCount);
    }

    public void FlushRequested(JournalFlushCause cause) =>
        segmentFlushes.Add(
            1,
            new KeyValuePair<string, object?>(
                "cause",
                cause switch
                {
                    JournalFlushCause.Age => "age",
                    JournalFlushCause.Memory => "memory",
                    _ => "space",
                }
            )
        );

    public void Failed() => failures.Add(1);
}
