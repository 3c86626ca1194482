using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;

namespace GoQueue.Metadata.Commands;

/// <summary>What stands before a command that holds for one version of the image only.</summary>
public static partial class MetadataCommandCodec
{
    private const short BasedOnType = 103;

    /// <summary>Type, version, and the version of the image.</summary>
    private const int BasedOnSize = 12;

    /// <summary>Writes a command that <see cref="MetadataCommand.Validate"/> found fine.</summary>
    /// <param name="level">Of the cluster, which <see cref="CommandLevel.Fit"/> has compared the command with.</param>
    public static void Encode(MetadataCommand command, IBufferWriter<byte> to, byte level = FormatLevel.Newest)
    {
        Invariant.Check(command.Validate() is null, "a command is validated before it is written");
        if (command.BasedOn is { } seen)
        {
            to.WriteInt16(BasedOnType);
            to.WriteInt16(1);
            to.WriteInt64(seen);
        }

        EncodeFields(command, to, level);
    }

    /// <summary>
    /// Reads one command and nothing else. The values inside may still be refused by <see cref="MetadataCommand.Validate"/>. Codes:
    /// <see cref="ErrorCode.UnsupportedBatchVersion"/> for a command of a newer program, <see cref="ErrorCode.CorruptLog"/> for damage.
    /// </summary>
    public static Result<MetadataCommand> Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        if (from.ReadInt16() != BasedOnType || from.ReadInt16() != 1)
        {
            return DecodeFields(bytes);
        }

        long seen = from.ReadInt64();
        if (from.IsBroken || seen < 0)
        {
            return new Error(ErrorCode.CorruptLog, $"a metadata command of {bytes.Length} bytes is truncated or has the invalid base version {seen}");
        }

        return DecodeFields(bytes[BasedOnSize..]).TryGet(out MetadataCommand? command, out Error error) ? command with { BasedOn = seen } : error;
    }
}
