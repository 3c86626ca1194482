using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Consensus.Storage;

/// <summary>
/// Guards against mixing this format with the unreleased pre-Raft format, which kept a partition log directly in the directory. This
/// program rejects such a directory explicitly, because starting an empty cluster there would look like data loss. The old program would
/// find no partition log in a current directory and start an empty cluster on top of its data. To prevent that, this class writes a flush
/// checkpoint (docs/internals/formats/checkpoint.md) with an unknown version. The old program reads it first and fails without changing
/// anything. The file has no other use.
/// </summary>
internal static class LegacyFormatGuard
{
    public const string FileName = "checkpoint";

    private const int SlotSize = 48;
    private const int ChecksumAt = 4;
    private const byte NewerVersion = 255;
    private const byte CheckpointKind = 1;

    /// <exception cref="MetadataLogUnusableException">The directory has the pre-Raft format. Nothing was changed.</exception>
    public static void ThrowIfLegacyFormat(ILogDirectory directory)
    {
        if (directory.List().Any(static entry => !entry.IsDirectory && entry.Name.EndsWith(".log", StringComparison.Ordinal)))
        {
            throw new MetadataLogUnusableException(
                $"the metadata in {directory.Path} has a pre-release format that is no longer supported; nothing was changed. Move "
                    + "the data directory away and start with an empty one."
            );
        }
    }

    /// <summary>Durably creates the guard file if it does not exist.</summary>
    public static void WriteGuardFile(ILogDirectory directory)
    {
        if (directory.Exists(FileName))
        {
            return;
        }

        byte[] slot = new byte[SlotSize];
        slot[0] = (byte)'G';
        slot[1] = (byte)'Q';
        slot[2] = NewerVersion;
        slot[3] = CheckpointKind;
        BinaryPrimitives.WriteUInt32BigEndian(
            slot.AsSpan(ChecksumAt),
            Crc32C.Append(Crc32C.Compute(slot.AsSpan(0, ChecksumAt)), slot.AsSpan(ChecksumAt + 4))
        );
        string temporary = FileName + ".tmp";
        directory.Delete(temporary);
        using (ILogFile file = directory.Create(temporary))
        {
            file.Write(0, slot);
            file.Flush();
        }

        directory.Rename(temporary, FileName);
        directory.Sync();
    }
}
