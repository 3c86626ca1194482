using GoQueue.Broker.Composition;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Invariants;

/// <summary>Checks that no node appends a state record or forwards an operation above the cluster's committed format level.</summary>
internal sealed class LevelAudit(IReadOnlyList<SimulatedHost> hosts, byte initial)
{
    private readonly Dictionary<PartitionLoop, Offset> audited = [];
    private byte committed = initial;
    private string? violation;

    /// <summary>The highest level that any node has applied. A receiver's own image can be stale.</summary>
    public byte Committed
    {
        get
        {
            foreach (SimulatedHost host in hosts)
            {
                if (host.Program is ClusterBroker { Image: { ClusterId: not null } image })
                {
                    committed = Math.Max(committed, image.Level);
                }
            }

            return committed;
        }
    }

    /// <summary>Runs inside the sender, which could catch an exception. The end of the step therefore reports the violation.</summary>
    public void Calling(PeerMessageKind kind, ReadOnlyMemory<byte> payload)
    {
        if (
            kind is PeerMessageKind.ForwardedPublish or PeerMessageKind.ForwardedFetch
            && Committed < FormatLevel.Newest
            && ForwardedMessage.Read(payload.Span, out int head) is { IsOk: true, Value: { Call: ForwardedCall.Operation } message }
            && OperationLevel.Of(new((OperationKind)message.Position, payload[head..])) is var level
            && level > committed
        )
        {
            violation ??= $"operation {(OperationKind)message.Position} needs level {level}";
        }
    }

    public void AfterStep(SimulatedProcess? process)
    {
        if (
            Committed < FormatLevel.Newest
            && hosts.FirstOrDefault(host => host.Process == process)?.Program is ClusterBroker { Broker: { } broker }
        )
        {
            foreach (PartitionLoop replica in broker.Replicas.Where(static one => !one.HasEnded))
            {
                if (replica.LeadingEpoch != LeaderEpoch.None)
                {
                    Check(replica, Offset.Max(replica.FirstKept, audited.GetValueOrDefault(replica)));
                }

                audited[replica] = replica.EndOffset;
            }
        }

        SimulationFailure.Unless(violation is null, "level", $"{violation}, but the cluster has level {committed}");
    }

    private void Check(PartitionLoop leader, Offset from)
    {
        while (from < leader.EndOffset && leader.ReadStored(from, leader.EndOffset) is { Slices.Count: > 0 } read)
        {
            foreach (BufferSlice slice in read.Slices)
            {
                foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
                {
                    if (StateRecordLevel.Of(batch) is var level && level > committed)
                    {
                        violation ??= $"record {new RecordBatchHeader(batch).BaseOffset} of {leader.Partition} needs level {level}";
                    }
                }

                slice.Buffer.Release();
            }

            from = read.NextOffset;
        }
    }
}
