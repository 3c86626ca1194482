using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.World;
using GoQueue.Storage;

namespace GoQueue.Simulation.Invariants;

/// <summary>
/// X4: a replica lacks a message above its start only if a committed record has released it. Replicas have equal state at equal offsets,
/// also after a rebuild. The ledger checks that every group had settled the message.
/// </summary>
internal sealed class ReleaseAudit(IReadOnlyList<SimulatedHost> hosts)
{
    private readonly Dictionary<TopicPartition, Facts> partitions = [];
    private readonly Dictionary<PartitionLoop, Progress> replicas = [];

    /// <summary>Returns the offsets that committed records have released so far.</summary>
    public OffsetSet ReleasedIn(TopicPartition partition) => partitions.GetValueOrDefault(partition)?.Released ?? new OffsetSet();

    public void AfterStep(SimulatedProcess? process)
    {
        SimulatedHost? host = hosts.FirstOrDefault(one => one.Process == process);
        if (host is not { IsUp: true, Program: ClusterBroker { Broker: { } broker } } || process!.HasDied?.Invoke() is true)
        {
            return;
        }

        foreach (PartitionLoop loop in broker.Replicas.Where(static one => !one.HasEnded))
        {
            Facts facts = partitions[loop.Partition] = partitions.GetValueOrDefault(loop.Partition) ?? new();
            Progress progress = replicas[loop] = replicas.GetValueOrDefault(loop) ?? new();
            NoteReleases(loop, facts, progress);
            CheckMessages(loop, facts, progress, host.Node);
            CheckState(loop, facts, progress, host.Node);
        }
    }

    private static void NoteReleases(PartitionLoop loop, Facts facts, Progress progress)
    {
        if (!ReferenceEquals(progress.Last, loop.State.Cursors.Released))
        {
            progress.Uncommitted.Add((loop.State, progress.Last = loop.State.Cursors.Released));
        }

        while (progress.Uncommitted is [var (state, released), ..] && (state != loop.State || released.At < loop.Status.HighWatermark))
        {
            if (state == loop.State && loop.HasWholeState)
            {
                facts.Released = OffsetSet.Of([.. facts.Released.Ranges, .. released.Offsets.Ranges]);
            }

            progress.Uncommitted.RemoveAt(0);
        }
    }

    private static void CheckMessages(PartitionLoop loop, Facts facts, Progress progress, NodeId node)
    {
        Offset from = Offset.Max(progress.Compactions == loop.Compactions ? progress.Scanned : Offset.Zero, loop.FirstKept);
        Offset end = loop.Status.HighWatermark;
        if (from >= end)
        {
            return;
        }

        HashSet<Offset> present = [];
        Offset next = from;
        for (LogRead read; next < end && (read = loop.ReadStored(next, end)) is { Error: null, Slices.Count: > 0 }; next = read.NextOffset)
        {
            foreach (BufferSlice slice in read.Slices)
            {
                AddMessages(slice.Span, present);
                slice.Buffer.Release();
            }
        }

        facts.Messages.UnionWith(present);
        Offset[] missing =
        [
            .. facts
                .Messages.GetViewBetween(from, next)
                .Where(one => one < next && !present.Contains(one) && !facts.Released.Contains(one, out _)),
        ];
        SimulationFailure.Unless(
            missing.Length == 0,
            "X4",
            $"{loop.Partition} on {node} lacks messages that no committed record has released: {string.Join(", ", missing)}"
        );
        progress.Scanned = next;
        progress.Compactions = loop.Compactions;
    }

    private static void AddMessages(ReadOnlySpan<byte> batches, HashSet<Offset> to)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            using RecordBatchReader records = new RecordBatchHeader(batch).IsControl ? default : RecordBatchReader.OpenStored(batch);
            foreach (Record record in records)
            {
                to.Add(record.Offset);
            }
        }
    }

    private static void CheckState(PartitionLoop loop, Facts facts, Progress progress, NodeId node)
    {
        Offset end = loop.EndOffset;
        if (end != progress.Compared && end == loop.Status.HighWatermark && loop.HasWholeState)
        {
            progress.Compared = end;
            uint state = Crc32C.Compute(loop.State.Snapshot(end).Write().Span);
            SimulationFailure.Unless(
                facts.States.TryAdd(end, state) || facts.States[end] == state,
                "X4",
                $"{loop.Partition} on {node} has another state at offset {end} than another replica"
            );
        }
    }

    private sealed class Facts
    {
        public OffsetSet Released { get; set; } = new();

        public SortedSet<Offset> Messages { get; } = [];

        public Dictionary<Offset, uint> States { get; } = [];
    }

    private sealed class Progress
    {
        public ReleasedMessages Last { get; set; } = ReleasedMessages.None;

        public List<(PartitionState State, ReleasedMessages Released)> Uncommitted { get; } = [];

        public Offset Scanned { get; set; }

        public int Compactions { get; set; }

        public Offset Compared { get; set; }
    }
}
