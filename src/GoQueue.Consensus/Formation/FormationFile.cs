using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Storage.Directories;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// The <c>formation.state</c> file of a data directory (docs/internals/protocols/formation.md). It is replaced atomically (write a
/// temporary file, fsync, rename, sync the directory), so a crash leaves either the old or the new record.
/// </summary>
public sealed class FormationFile(ILogDirectory directory)
{
    public const string Name = "formation.state";

    private const string TemporaryName = Name + ".tmp";
    private const byte Format = 1;
    private const int MaxSize = HeaderSize + FormationRecord.MaxGenesisBytes + 256;

    // Byte positions; integers are big-endian.
    private const int Crc = 4; // uint32, CRC-32C of everything after it
    private const int HeaderSize = 8;

    public SpareCopy Spare { get; } = new(directory, Name, static bytes => Decode(bytes).IsOk);

    /// <summary>Reads the record. Returns null if the file does not exist.</summary>
    /// <exception cref="MetadataLogUnusableException">
    /// The file is unreadable. The node must not guess which proposal it accepted.
    /// </exception>
    public FormationRecord? Load()
    {
        string name = Spare.Choose();
        if (!directory.Exists(name))
        {
            return null;
        }

        using ILogFile file = directory.Open(name, writable: false);
        byte[] bytes = new byte[(int)Math.Min(file.Length, MaxSize + 1)];
        int length = file.Read(0, bytes);
        return Decode(bytes.AsSpan(0, length)).TryGet(out FormationRecord? record, out Error problem)
            ? record
            : throw new MetadataLogUnusableException(
                $"{directory.Path}/{Name} cannot be read: {problem.Detail}. Nothing was changed. Restore the file from a copy, or start with an empty data directory"
            );
    }

    /// <summary>Returns when the record is durable.</summary>
    public void Save(FormationRecord record)
    {
        directory.Delete(TemporaryName); // May remain from a crash during an earlier save.
        using (ILogFile file = directory.Create(TemporaryName))
        {
            file.Write(0, Encode(record));
            file.Flush();
        }

        Spare.Discard();
        directory.Rename(TemporaryName, Name);
        directory.Sync();
    }

    internal static byte[] Encode(FormationRecord record)
    {
        ArrayBufferWriter<byte> to = new();
        to.Write("GQ"u8);
        to.WriteByte(Format);
        to.WriteByte((byte)'G');
        to.WriteInt32(0);
        record.Write(to);
        byte[] bytes = to.WrittenSpan.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(Crc), Crc32C.Compute(bytes.AsSpan(HeaderSize)));
        return bytes;
    }

    /// <summary>Parses a record. Never throws; invalid input yields <c>CorruptLog</c>.</summary>
    internal static Result<FormationRecord> Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < HeaderSize or > MaxSize || bytes[0] != 'G' || bytes[1] != 'Q' || bytes[3] != 'G')
        {
            return new Error(ErrorCode.CorruptLog, $"its {bytes.Length} bytes do not start with a valid header");
        }

        if (bytes[2] > Format)
        {
            return new Error(
                ErrorCode.CorruptLog,
                $"it has format version {bytes[2]} and this program supports up to {Format}: it was written by a newer version"
            );
        }

        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[Crc..]) != Crc32C.Compute(bytes[HeaderSize..]))
        {
            return new Error(ErrorCode.CorruptLog, "its checksum does not match its content");
        }

        FieldReader from = new(bytes[HeaderSize..]);
        FormationRecord? record = FormationRecord.Read(ref from);
        return record is not null && from.IsAtEnd ? record : new Error(ErrorCode.CorruptLog, "its fields are malformed");
    }
}
