using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>The leases granted for a request. The batches are sent separately from this body.</summary>
/// <param name="ExpiresAt">The expiry by the leader's clock; None if the lease lasts as long as the assignment.</param>
internal sealed record LeaseReply(UnixMillis ExpiresAt, IReadOnlyList<LeasedRange> Leases)
{
    private const int LeaseSize = 8 + 4 + 8 + 4;

    /// <summary>Whether the lease is for a suspected poison message, which must be the only message of the poll.</summary>
    public bool IsIsolated { get; init; }

    public OperationReply ToReply(IReadOnlyList<BufferSlice> slices)
    {
        ArrayBufferWriter<byte> to = new(12 + (Leases.Count * LeaseSize));
        to.WriteInt64(ExpiresAt.Value);
        to.WriteInt32(Leases.Count);
        foreach (LeasedRange lease in Leases)
        {
            to.WriteInt64(lease.First.Value);
            to.WriteInt32(lease.Count);
            to.WriteInt64(lease.Delivery);
            to.WriteInt32(lease.Attempt);
        }

        if (IsIsolated)
        {
            to.WriteBoolean(true);
        }

        return new OperationReply(default, to.WrittenMemory, slices);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static LeaseReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        UnixMillis expiresAt = new(from.ReadInt64());
        LeasedRange[] leases = new LeasedRange[from.ReadCount(LeaseSize, int.MaxValue)];
        for (int i = 0; i < leases.Length; i++)
        {
            leases[i] = new LeasedRange(new Offset(from.ReadNumber()), from.ReadInt32(), from.ReadInt64(), from.ReadInt32());
        }

        bool isIsolated = !from.IsAtEnd;
        return (!isIsolated || from.ReadBoolean()) && from.IsAtEnd ? new LeaseReply(expiresAt, leases) { IsIsolated = isIsolated } : null;
    }
}
