using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>The leases granted for a request. The batches are sent separately from this body.</summary>
/// <param name="ExpiresAt">The expiry by the leader's clock; None if the lease lasts as long as the assignment.</param>
internal sealed record LeaseReply(UnixMillis ExpiresAt, IReadOnlyList<LeasedRange> Leases)
{
    private const int LeaseSize = 8 + 4 + 8 + 4;
    private const byte IsolatedBit = 1;
    private const byte ReadinessBit = 2;
    private const byte StampsBit = 4;

    /// <summary>Set in the attempt of a lease. Requires format level 6.</summary>
    private const int LastAttemptBit = int.MinValue;

    /// <summary>Whether the lease is for a suspected poison message, which must be the only message of the poll.</summary>
    public bool IsIsolated { get; init; }

    /// <summary>What remains after this response. Set if the request had an origin.</summary>
    public Readiness? Readiness { get; init; }

    /// <summary>Why a response with <see cref="Readiness"/> has no leases.</summary>
    public LeaseObstacle Obstacle { get; init; }

    public OperationReply ToReply(IReadOnlyList<BufferSlice> slices)
    {
        ArrayBufferWriter<byte> to = new(32 + (Leases.Count * LeaseSize));
        to.WriteInt64(ExpiresAt.Value);
        to.WriteInt32(Leases.Count);
        foreach (LeasedRange lease in Leases)
        {
            to.WriteInt64(lease.First.Value);
            to.WriteInt32(lease.Count);
            to.WriteInt64(lease.Delivery);
            to.WriteInt32(lease.Attempt | (lease.IsLastAttempt ? LastAttemptBit : 0));
        }

        if (Readiness is { } readiness)
        {
            bool hasStamps = Leases is [{ Stamp: not null }, ..];
            to.WriteByte((byte)(ReadinessBit | (hasStamps ? StampsBit : 0) | (IsIsolated ? IsolatedBit : 0)));
            readiness.Write(to);
            to.WriteByte((byte)Obstacle);
            for (int i = 0; hasStamps && i < Leases.Count; i++)
            {
                Leases[i].Stamp!.Write(to);
            }
        }
        else if (IsIsolated)
        {
            to.WriteByte(IsolatedBit);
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
            LeasedRange read = new(new Offset(from.ReadNumber()), from.ReadInt32(), from.ReadInt64(), from.ReadInt32());
            leases[i] = read with { Attempt = read.Attempt & ~LastAttemptBit, IsLastAttempt = read.Attempt < 0 };
        }

        bool hasFlags = !from.IsAtEnd;
        int flags = hasFlags ? from.ReadByte() : 0;
        LeaseReply reply = new(expiresAt, leases) { IsIsolated = (flags & IsolatedBit) != 0 };
        if ((flags & ReadinessBit) != 0)
        {
            reply = reply with { Readiness = Operations.Readiness.Read(ref from), Obstacle = (LeaseObstacle)from.ReadByte() };
            for (int i = 0; (flags & StampsBit) != 0 && i < leases.Length; i++)
            {
                leases[i] = leases[i] with { Stamp = ReceiveStamp.Read(ref from) };
            }
        }

        return
            from.IsAtEnd
            && (
                !hasFlags
                || (flags is > 0 and <= (IsolatedBit | ReadinessBit))
                || ((flags & ~IsolatedBit) == (ReadinessBit | StampsBit) && leases.Length > 0)
            )
            && Enum.IsDefined(reply.Obstacle)
            ? reply
            : null;
    }
}

/// <summary>Why a lease request found no message. The values are part of the peer protocol.</summary>
internal enum LeaseObstacle : byte
{
    None = 0,

    /// <summary>The request dropped expired messages, and live messages may follow.</summary>
    Dropped = 1,

    /// <summary>The consumer has reached its in-flight limit.</summary>
    ConsumerFull = 2,

    /// <summary>A suspected poison message waits for a consumer that holds no other suspect.</summary>
    Isolating = 3,

    /// <summary>The partition waits for its parent or for open transactions. The leader sends no hint when they end.</summary>
    NotStarted = 4,
}
