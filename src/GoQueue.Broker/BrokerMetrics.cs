using System.Diagnostics.Metrics;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Journaling;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Transactions;
using GoQueue.Core;

namespace GoQueue.Broker;

/// <summary>The broker's instruments. Called per group or per fetch, never per message.</summary>
public sealed class BrokerMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "GoQueue.Broker";

    private readonly Meter meter;
    private readonly Counter<long> publishedMessages;
    private readonly Counter<long> publishedBatches;
    private readonly Counter<long> appendedBytes;
    private readonly Counter<long> duplicates;
    private readonly Counter<long> repeatedMessages;
    private readonly Counter<long> fetchedBytes;
    private readonly Counter<long> fetches;
    private readonly Counter<long> failures;
    private readonly Counter<long> scrubbedBytes;
    private readonly Counter<long> scrubDamage;
    private readonly Counter<long> scrubRounds;
    private readonly Counter<long> replicatedBytes;
    private readonly Counter<long> leaderFetches;
    private readonly Counter<long> leaderFetchedBytes;
    private readonly Counter<long> corruptFetches;
    private readonly Counter<long> shippedBytes;
    private readonly Counter<long> refusedShipments;
    private readonly Counter<long> freedBytes;
    private readonly Counter<long> inSyncShrinks;
    private readonly Counter<long> inSyncExpands;
    private readonly Counter<long> inSyncProposals;
    private readonly Counter<long> truncationsBelowHighWatermark;
    private readonly Counter<long> rebalances;
    private readonly Histogram<double> flushSeconds;
    private readonly Histogram<long> groupBytes;
    private readonly Histogram<double> rebalanceSeconds;

    /// <summary>Metrics for requests forwarded to or from other nodes.</summary>
    internal ForwardingMetrics Forwarding { get; }

    internal JournalMetrics Journal { get; }

    internal DeliveryMetrics Groups { get; }

    internal DelayedMetrics Delayed { get; }

    internal TransactionMetrics Transactions { get; }

    internal SchemaMetrics Schemas { get; }

    internal QuotaMetrics Quotas { get; }

    internal MonitoringMetrics Monitoring { get; }

    internal PublishMetrics Publishes { get; }

    internal Meter Meter => meter;

    internal Counter<long> TaskFailures { get; }

    public BrokerMetrics(IMeterFactory meters)
    {
        meter = meters.Create(MeterName);
        Forwarding = new ForwardingMetrics(meters);
        Journal = new JournalMetrics(meter);
        Groups = new DeliveryMetrics(meters);
        Delayed = new DelayedMetrics(meters);
        Transactions = new TransactionMetrics(meters);
        Schemas = new SchemaMetrics(meters);
        Quotas = new QuotaMetrics(meters);
        Monitoring = new MonitoringMetrics(meter);
        Publishes = new PublishMetrics(meter);
        TaskFailures = meter.CreateCounter<long>("goqueue.task.failures", null, "Background tasks of the broker that threw an exception.");
        publishedMessages = meter.CreateCounter<long>("goqueue.producer.messages", null, "Messages appended to partitions.");
        publishedBatches = meter.CreateCounter<long>("goqueue.producer.batches", null, "Record batches appended to partitions.");
        duplicates = meter.CreateCounter<long>(
            "goqueue.producer.duplicates",
            null,
            "Retried batches that were recognized as duplicates and acknowledged with their original offset."
        );
        repeatedMessages = meter.CreateCounter<long>(
            "goqueue.producer.repeated.messages",
            null,
            "Messages that were deduplicated by message id and acknowledged with their original offset."
        );
        appendedBytes = meter.CreateCounter<long>("goqueue.storage.appended.bytes", "By", "Bytes appended to partition logs.");
        fetchedBytes = meter.CreateCounter<long>("goqueue.storage.fetched.bytes", "By", "Bytes of batches returned to readers.");
        fetches = meter.CreateCounter<long>("goqueue.storage.fetches", null, "Reads that returned data.");
        failures = meter.CreateCounter<long>(
            "goqueue.storage.partition.failures",
            null,
            "Partitions stopped by a disk failure or a violated invariant."
        );
        scrubbedBytes = meter.CreateCounter<long>(
            "goqueue.storage.scrubbed.bytes",
            "By",
            "Segment bytes that the scrubber has read from disk and verified."
        );
        scrubDamage = meter.CreateCounter<long>("goqueue.storage.scrub.damage", null, "Corrupt ranges found by the scrubber.");
        scrubRounds = meter.CreateCounter<long>(
            "goqueue.storage.scrub.rounds",
            null,
            "Completed scrubs of all partitions. Each scrub verifies the segments that were due when it started."
        );
        replicatedBytes = meter.CreateCounter<long>(
            "goqueue.replication.appended.bytes",
            "By",
            "Replicated bytes that this node appended as a follower."
        );
        leaderFetches = meter.CreateCounter<long>(
            "goqueue.replication.fetches",
            null,
            "Fetch responses that this node received from leaders."
        );
        leaderFetchedBytes = meter.CreateCounter<long>("goqueue.replication.fetched.bytes", "By", "Bytes of batches fetched from leaders.");
        shippedBytes = meter.CreateCounter<long>(
            "goqueue.replication.shipped.bytes",
            "By",
            "Bytes of sealed segments copied whole from leaders."
        );
        freedBytes = meter.CreateCounter<long>(
            "goqueue.storage.freed",
            "By",
            "Bytes of settled messages that were freed behind pending ones."
        );
        refusedShipments = meter.CreateCounter<long>(
            "goqueue.replication.shipments.refused",
            null,
            "Copies of sealed segments that were abandoned and restarted."
        );
        corruptFetches = meter.CreateCounter<long>(
            "goqueue.replication.corrupt.fetches",
            null,
            "Data from a leader that was rejected for a wrong checksum or structure."
        );
        inSyncShrinks = meter.CreateCounter<long>(
            "goqueue.replication.in.sync.shrinks",
            null,
            "ISR shrinks of the partitions that this node leads."
        );
        inSyncExpands = meter.CreateCounter<long>(
            "goqueue.replication.in.sync.expands",
            null,
            "ISR expansions of the partitions that this node leads."
        );
        inSyncProposals = meter.CreateCounter<long>(
            "goqueue.replication.in.sync.proposals",
            null,
            "ISR changes proposed by this node, by kind and outcome."
        );
        truncationsBelowHighWatermark = meter.CreateCounter<long>(
            "goqueue.replication.truncations.below.high.watermark",
            null,
            "Log truncations that removed committed records after an unclean election."
        );
        flushSeconds = meter.CreateHistogram(
            "goqueue.storage.flush.duration",
            "s",
            "Duration of one flush (fsync) of a partition log.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5],
            }
        );
        groupBytes = meter.CreateHistogram(
            "goqueue.storage.group",
            "By",
            "Bytes written and flushed in one group commit.",
            advice: new InstrumentAdvice<long>
            {
                HistogramBucketBoundaries = [1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20, 4 << 20, 8 << 20, 16 << 20],
            }
        );
        rebalances = meter.CreateCounter<long>("goqueue.groups.rebalances", null, "Rebalances of an exclusive group.");
        rebalanceSeconds = meter.CreateHistogram(
            "goqueue.groups.rebalance.duration",
            "s",
            "Time until every reassigned partition of a group had reached its new owner.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60] }
        );
        InitializeToZero(
            publishedMessages,
            publishedBatches,
            duplicates,
            appendedBytes,
            fetchedBytes,
            fetches,
            TaskFailures,
            failures,
            scrubbedBytes,
            scrubDamage,
            scrubRounds,
            replicatedBytes,
            leaderFetches,
            leaderFetchedBytes,
            shippedBytes,
            refusedShipments,
            freedBytes,
            corruptFetches,
            inSyncShrinks,
            inSyncExpands,
            truncationsBelowHighWatermark
        );
    }

    /// <summary>
    /// Exports counters without labels as zero at startup. Otherwise an alert on their increase would miss the first event.
    /// </summary>
    internal static void InitializeToZero(params ReadOnlySpan<Counter<long>> counters)
    {
        foreach (Counter<long> counter in counters)
        {
            counter.Add(0);
        }
    }

    /// <summary>Registers a gauge whose value is read on each scrape.</summary>
    public void Observe(string name, string? unit, string description, Func<long> value) =>
        meter.CreateObservableGauge(name, value, unit, description);

    /// <summary>Registers a monotonic counter whose value is read on each scrape.</summary>
    public void ObserveCount(string name, string description, Func<long> value) =>
        meter.CreateObservableCounter(name, value, null, description);

    internal void CountRebalances(string group, int count) => rebalances.Add(count, new KeyValuePair<string, object?>("group", group));

    internal void Rebalanced(TimeSpan took) => rebalanceSeconds.Record(took.TotalSeconds);

    public void Dispose()
    {
        Forwarding.Dispose();
        Groups.Dispose();
        Delayed.Dispose();
        Transactions.Dispose();
        Schemas.Dispose();
        Quotas.Dispose();
        meter.Dispose();
    }

    internal void Published(TopicId topic, int messages, int bytes)
    {
        publishedBatches.Add(1);
        publishedMessages.Add(messages);
        Publishes.Appended(topic, messages, bytes);
    }

    internal void Appended(long bytes)
    {
        appendedBytes.Add(bytes);
        Monitoring.Appended(bytes);
        groupBytes.Record(bytes);
    }

    internal void Flushed(TimeSpan duration)
    {
        flushSeconds.Record(duration.TotalSeconds);
        Monitoring.FlushLatency.Record(duration);
    }

    internal void DuplicateRecognised() => duplicates.Add(1);

    internal void MessagesDeduplicated(int messages) => repeatedMessages.Add(messages);

    internal void Fetched(IReadOnlyList<BufferSlice> slices)
    {
        long bytes = 0;
        for (int i = 0; i < slices.Count; i++)
        {
            bytes += slices[i].Length;
        }

        fetches.Add(1);
        fetchedBytes.Add(bytes);
        Monitoring.Fetched(bytes);
    }

    internal void PartitionFailed() => failures.Add(1);

    internal void Scrubbed(long bytes, bool isDamaged)
    {
        scrubbedBytes.Add(bytes);
        scrubDamage.Add(isDamaged ? 1 : 0);
    }

    internal void ScrubRoundEnded() => scrubRounds.Add(1);

    internal void Replicated(long bytes) => replicatedBytes.Add(bytes);

    internal void FetchedFromLeader(long bytes)
    {
        leaderFetches.Add(1);
        leaderFetchedBytes.Add(bytes);
    }

    internal void Shipped(long bytes) => shippedBytes.Add(bytes);

    internal void Freed(long bytes) => freedBytes.Add(bytes);

    internal void SegmentTransferRejected() => refusedShipments.Add(1);

    internal void CorruptFetch() => corruptFetches.Add(1);

    internal void InSyncChanged(int by)
    {
        if (by != 0)
        {
            (by > 0 ? inSyncExpands : inSyncShrinks).Add(1);
        }
    }

    internal void InSyncProposed(bool isExpansion, bool isAccepted) =>
        inSyncProposals.Add(
            1,
            new KeyValuePair<string, object?>("kind", isExpansion ? "expand" : "shrink"),
            new KeyValuePair<string, object?>("outcome", isAccepted ? "accepted" : "refused")
        );

    internal void TruncatedBelowHighWatermark() => truncationsBelowHighWatermark.Add(1);
}
