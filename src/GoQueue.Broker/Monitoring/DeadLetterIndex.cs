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
using GoQueue.Partitions.Cursors;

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

        Scan scan = await ExtendAsync(new OffsetRange(first, end), redrives);
        List<Run> runs =
            scan.Runs is [.., var last] && scan.End < end
                ? [.. scan.Runs, last with { First = scan.End, End = end, HasGaps = true }]
                : scan.Runs;
        Result<long[]> counts = await partition.InspectAsync(state =>
        {
            GroupCursor cursor = image.Offsets.CursorOf(redrives, partition.Partition, state);
            return runs.Select(run =>
                    run.End <= first ? 0
                    : run.HasGaps ? new GroupBacklog(state, cursor).Count(Offset.Max(first, run.First), run.End)
                    : cursor.CountUnsettledOffsets(new OffsetRange(Offset.Max(first, run.First), run.End))
                )
                .ToArray();
        });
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

    private async ValueTask<Scan> ExtendAsync(OffsetRange pending, GroupId redrives)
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

        return scanned = new Scan(pending.First, next, runs);

        bool Add(in Record record, in RecordBatchHeader batch)
        {
            DeadLetterHeaders headers = DeadLetterHeaders.Of(record);
            next = record.Offset.Next;
            Run run = new(record.Offset, next, NameIn(headers.Group), NameIn(headers.Source), HasGaps: false);
            if (
                runs is [.., var previous]
                && (previous.Group, previous.Source) == (run.Group, run.Source)
                && (previous.End == run.First || runs.Count >= MaxRuns / 2)
            )
            {
                runs[^1] = previous with { End = next, HasGaps = previous.HasGaps || previous.End != run.First };
            }
            else
            {
                runs.Add(run);
            }

            return runs.Count < MaxRuns;
        }
    }

    /// <param name="HasGaps">Whether some offsets hold no message. The partition state can then give only an approximate count.</param>
    private readonly record struct Run(Offset First, Offset End, string Group, string Source, bool HasGaps);

    private sealed record Scan(Offset First, Offset End, List<Run> Runs);
}
