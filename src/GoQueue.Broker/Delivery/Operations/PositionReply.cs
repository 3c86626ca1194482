using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>Where a group stands in a partition.</summary>
/// <param name="Committed">None when it has not read here.</param>
/// <param name="Lag">Messages that are not done.</param>
/// <param name="OldestAt">Timestamp of the first of them; none when there is none.</param>
internal readonly record struct PositionReply(Offset Committed, Offset Start, Offset End, long Lag, UnixMillis OldestAt, int InFlight)
{
    private const int MaxDetailBytes = 1000;

    /// <summary>Why messages that the group gave up are not among the dead letters yet; empty when none waits for that.</summary>
    public string LettersRefused { get; init; } = string.Empty;

    /// <summary>An open transaction may move it.</summary>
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
        byte[] refused = Encoding.UTF8.GetBytes(LettersRefused);
        to.WriteBlob(refused.AsSpan(0, Math.Min(refused.Length, MaxDetailBytes)));
        to.WriteBoolean(IsUndecided);
        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Null when a node of another version says something else.</summary>
    public static PositionReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PositionReply reply = new(
            new Offset(from.ReadInt64()), new Offset(from.ReadInt64()), new Offset(from.ReadInt64()), from.ReadInt64(), new UnixMillis(from.ReadInt64()), from.ReadInt32())
        {
            LettersRefused = Encoding.UTF8.GetString(from.ReadBlob(MaxDetailBytes)),
            IsUndecided = from.ReadBoolean(),
        };
        return from.IsAtEnd ? reply : null;
    }
}
