using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Jobs;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// The groups and topics from which the pending messages of one dead-letter partition came. Only their headers state that, so each dead
/// letter is read once. Messages beyond the scan count for the last known origin. Thread-safe.
/// </summary>
internal sealed class DeadLetterIndex(PartitionLoop partition, DeliveryServices services, StateShare share)
{
    private const int MaxReadBytes = 4 << 20;
    private const int MaxRuns = 10_000;
    private const int RunBytes = 128;

    private volatile Scan scanned = new(Offset.Zero, Offset.Zero, []);

    /// <summary>Returns null if the partition is unavailable.</summary>
    public async Task<DeadLetterReport[]?> CountAsync(MetadataImage image)
    {
        string topic = image.NameOf(partition.Partition.Topic);
        GroupId redrives = RedriveGroups.IdFor(image, topic);
        Offset end = partition.StableEnd;
        if (await partition.InspectAsync(state => PendingIn(state).First(partition.LogStart, end)) is not { IsOk: true, Value: var first })
        {
            return null;
        }

        List<Run> runs = await ExtendAsync(new OffsetRange(first, end), redrives);
        Result<long[]> counts = await partition.InspectAsync(state =>
            runs.Select(
                    (run, i) =>
                        PendingIn(state)
                            .Count(Offset.Max(first, run.First), i + 1 < runs.Count ? runs[i + 1].First : Offset.Max(end, run.First))
                )
                .ToArray()
        );
        return counts.IsOk
            ?
            [
                .. runs.Zip(counts.Value)
                    .GroupBy(static one => (one.First.Group, one.First.Source), static one => one.Second)
                    .Select(origin => Resolve(image, topic, origin.Key.Group, origin.Key.Source, origin.Sum()))
                    .OfType<DeadLetterReport>(),
            ]
            : null;

        GroupBacklog PendingIn(PartitionState state) => new(state, image.Offsets.CursorOf(redrives, partition.Partition, state));
    }

    /// <summary>Any producer can write the headers, so they count only for a group that dead-letters to this topic.</summary>
    private static DeadLetterReport? Resolve(MetadataImage image, string topic, string group, string source, long count)
    {
        string tenant = TenantName.PrefixOf(TenantName.Of(topic) ?? TenantName.Default);
        return
            count > 0
            && image.TryGetGroup(tenant + group, out GroupImage? failed)
            && image.TryGetTopic(tenant + source, out TopicImage? from)
            && DeliveryPolicy.DeadLetterTopicOf(image, from.Name, failed.Name) == topic
            ? new(failed.Id.Value, from.Id.Value, count)
            : null;
    }

    private static string NameIn(string? header) =>
        header?.Length <= TopicName.MaxStoredLength ? TenantName.Unqualified(header) : string.Empty;

    private async ValueTask<List<Run>> ExtendAsync(OffsetRange pending, GroupId redrives)
    {
        Scan known =
            scanned is var last && last.First <= pending.First && pending.First < last.End
                ? last
                : new Scan(pending.First, pending.First, []);
        List<Run> runs = known.Runs[Math.Max(0, known.Runs.FindLastIndex(run => run.First <= pending.First))..];
        Offset next = known.End;
        bool hasMemory = share.Report((long)runs.Count * RunBytes) && runs.Count < MaxRuns;
        if (next < pending.End && (runs.Count == 0 || (hasMemory && !partition.Tiered.IsRemote(next))))
        {
            JobReader reader = new(partition, redrives, services) { PassesTransactions = false };
            Result<Offset> rest = await reader.ScanAsync(next, static offset => offset, MaxReadBytes, Add);
            if (rest.IsOk)
            {
                next = Offset.Max(next, rest.Value.IsNone ? pending.End : rest.Value);
            }
        }

        scanned = new Scan(pending.First, next, runs);
        return runs;

        bool Add(in Record record, in RecordBatchHeader batch)
        {
            DeadLetterHeaders headers = DeadLetterHeaders.Of(record);
            Run run = new(record.Offset, NameIn(headers.Group), NameIn(headers.Source));
            if (runs is not [.., var previous] || previous with { First = run.First } != run)
            {
                runs.Add(run);
            }

            next = record.Offset.Next;
            return runs.Count < MaxRuns;
        }
    }

    /// <summary>A run ends where the next one begins.</summary>
    private readonly record struct Run(Offset First, string Group, string Source);

    private sealed record Scan(Offset First, Offset End, List<Run> Runs);
}
