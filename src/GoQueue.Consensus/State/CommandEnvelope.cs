using System.Buffers;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;

namespace GoQueue.Consensus.State;

/// <summary>
/// Identifies the proposer and sequence number in the payload of a command entry. A proposer retries when the outcome is unknown, so a
/// command may appear in the log several times; it is applied once.
/// </summary>
/// <param name="Client">Incarnation of the proposing node.</param>
/// <param name="Boot">The node's boot counter. Sequence numbers restart with each boot.</param>
/// <param name="Sequence">The sequence number: at least 1 and unique within the boot.</param>
/// <param name="Floor">The lowest sequence number that the proposer still waits for.</param>
internal readonly record struct CommandEnvelope(Guid Client, long Boot, long Sequence, long Floor)
{
    public const int Size = 16 + 8 + 8 + 8;

    public ReadOnlyMemory<byte> Wrap(ReadOnlySpan<byte> command)
    {
        ArrayBufferWriter<byte> to = new(Size + command.Length);
        to.WriteGuid(Client);
        to.WriteInt64(Boot);
        to.WriteInt64(Sequence);
        to.WriteInt64(Floor);
        to.Write(command);
        return to.WrittenMemory;
    }

    /// <summary>Reads the envelope without parsing the command. Returns null if the payload is too short.</summary>
    public static CommandEnvelope? TryReadHead(ReadOnlySpan<byte> payload)
    {
        FieldReader from = new(payload);
        CommandEnvelope envelope = new(from.ReadGuid(), from.ReadNumber(), from.ReadNumber(), from.ReadNumber());
        return from.IsBroken ? null : envelope;
    }

    /// <summary>Reads the envelope and the command. The command may still fail its own validation.</summary>
    public static Result<(CommandEnvelope Envelope, MetadataCommand Command)> Read(ReadOnlySpan<byte> payload)
    {
        FieldReader from = new(payload);
        CommandEnvelope envelope = new(from.ReadGuid(), from.ReadNumber(), from.ReadNumber(), from.ReadNumber());
        bool isSound =
            !from.IsBroken
            && envelope.Sequence > 0
            && envelope.Floor <= envelope.Sequence
            && envelope.Sequence - envelope.Floor <= ClientSession.MaxOpen;
        if (!isSound)
        {
            return new Error(ErrorCode.CorruptLog, $"a proposed command of {payload.Length} bytes does not name its proposer and number");
        }

        return MetadataCommandCodec.Decode(from.ReadRest()).TryGet(out MetadataCommand? command, out Error error)
            ? (envelope, command)
            : error;
    }
}
