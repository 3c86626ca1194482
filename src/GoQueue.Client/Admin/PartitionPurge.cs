using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>What a purge removes from one partition.</summary>
/// <param name="Partition">The partition number.</param>
/// <param name="BeforeOffset">The messages that were published or scheduled below this offset are purged.</param>
/// <param name="Messages">The number of stored messages; for a group, only those that it has not settled.</param>
/// <param name="DelayedMessages">The number of delayed messages that are not due yet.</param>
public sealed record PartitionPurge(int Partition, long BeforeOffset, long Messages, long DelayedMessages)
{
    /// <summary>Rejects an empty plan, which the protocol cannot tell from a request to purge everything.</summary>
    internal static IEnumerable<PurgedPartition> ToWire(IReadOnlyList<PartitionPurge>? planned) =>
        planned is []
            ? throw new ArgumentException("The plan lists no partition.", nameof(planned))
            : (planned ?? []).Select(static one => new PurgedPartition { Partition = one.Partition, BeforeOffset = one.BeforeOffset });

    internal static PartitionPurge FromWire(PurgedPartition wire) =>
        new(wire.Partition, wire.BeforeOffset, wire.Messages, wire.DelayedMessages);
}
