using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;

namespace GoQueue.Metadata.Commands;

/// <summary>Encodes the prefix of a command that is conditional on the image version.</summary>
public static partial class MetadataCommandCodec
{
    private const short BasedOnType = 103;

    /// <summary>The prefix size: type, format version and image version.</summary>
    private const int BasedOnSize = 12;

    /// <summary>Encodes a command that has passed <see cref="MetadataCommand.Validate"/>.</summary>
    /// <param name="level">The cluster's format level, against which <see cref="CommandLevel.Fit"/> has checked the command.</param>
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
    /// Decodes exactly one command, which may still fail <see cref="MetadataCommand.Validate"/>. Errors:
    /// <see cref="ErrorCode.UnsupportedBatchVersion"/> for a newer format, <see cref="ErrorCode.CorruptLog"/> for corruption.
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
            return new Error(
                ErrorCode.CorruptLog,
                $"a metadata command of {bytes.Length} bytes is truncated or has the invalid base version {seen}"
            );
        }

        return DecodeFields(bytes[BasedOnSize..]).TryGet(out MetadataCommand? command, out Error error)
            ? command with
            {
                BasedOn = seen,
            }
            : error;
    }
}
