using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Positions.Operations;

/// <summary>A group's committed offset and lag in a partition.</summary>
/// <param name="Committed">None if the group has no offset here.</param>
/// <param name="Lag">The number of unsettled messages.</param>
/// <param name="OldestAt">The timestamp of the first unsettled message, or None.</param>
internal readonly record struct PositionReply(Offset Committed, Offset Start, Offset End, long Lag, UnixMillis OldestAt, int InFlight)
{
    private const int MaxDetailBytes = 1000;

    /// <summary>The error that currently blocks dead-lettering; empty if no message is blocked.</summary>
    public string DeadLetterError { get; init; } = string.Empty;

    /// <summary>Whether an open transaction may change the committed offset.</summary>
    public bool IsUndecided { get; init; }

    public OperationReply ToReply()
    {
        ArrayBufferWriter<byte> to = new(48);
        to.WriteInt64(Committed.Value);
        to.WriteInt64(Start.Value);
        to.WriteInt64(End.Value);
        to.WriteInt64(Lag);
        to.WriteInt64(OldestAt.Value);
        to.WriteInt32(InFlight);
        byte[] refused = Encoding.UTF8.GetBytes(DeadLetterError);
        to.WriteBlob(refused.AsSpan(0, Math.Min(refused.Length, MaxDetailBytes)));
        to.WriteBoolean(IsUndecided);
        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static PositionReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PositionReply reply = new(
            new Offset(from.ReadInt64()),
            new Offset(from.ReadInt64()),
            new Offset(from.ReadInt64()),
            from.ReadInt64(),
            new UnixMillis(from.ReadInt64()),
            from.ReadInt32()
        )
        {
            DeadLetterError = Encoding.UTF8.GetString(from.ReadBlob(MaxDetailBytes)),
            IsUndecided = from.ReadBoolean(),
        };
        return from.IsAtEnd ? reply : null;
    }
}
