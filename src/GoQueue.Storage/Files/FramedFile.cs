using System.Buffers.Binary;
using System.Text;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Files;

/// <summary>
/// Reads and atomically replaces small files. Layout, big-endian: <c>GQ</c>, version (1 byte), kind (1 byte), payload length (int32),
/// CRC-32C of those eight bytes and the payload (uint32), payload. The checksum is seeded with the log identity and file name, so a
/// misplaced file is rejected. A write uses a temporary file, fsync, rename and directory sync, so a crash leaves the old or the new
/// content. The checksum detects a disk that violates this.
/// </summary>
internal static class FramedFile
{
    public const byte Version = 2; // Version 1 did not include the log identity.
    public const int HeaderSize = 12;
    public const string TemporarySuffix = ".tmp";

    /// <summary>The maximum size to read. A longer file is treated as corrupt.</summary>
    public const int MaxPayloadBytes = 256 * 1024 * 1024;

    private const int ChecksumAt = 8;
    private const int MaxNameBytes = 64;

    /// <summary>Durably replaces a file. On <see cref="DiskFullException"/>, the old content remains.</summary>
    public static void Replace(LogFolder directory, string name, FileKind kind, ReadOnlySpan<byte> payload)
    {
        string temporary = name + TemporarySuffix;
        directory.Delete(temporary);
        try
        {
            using (ILogFile file = directory.Create(temporary))
            {
                Write(file, ChecksumSeed(directory.Identity, name), kind, payload);
                file.Flush();
            }

            directory.Rename(temporary, name);
        }
        catch (DiskFullException)
        {
            directory.Delete(temporary);
            throw;
        }

        directory.Sync();
    }

    /// <summary>Returns the payload, or null if the file is missing or corrupt.</summary>
    /// <exception cref="NewerFormatException">The file is intact but has a newer format version.</exception>
    public static byte[]? TryRead(LogFolder directory, string name, FileKind kind)
    {
        if (!directory.Exists(name))
        {
            return null;
        }

        using ILogFile file = directory.Open(name, writable: false);
        long length = file.Length;
        byte[] bytes = length is < HeaderSize or > MaxPayloadBytes ? [] : new byte[length];
        if (
            file.Read(0, bytes) == length
            && TryParse(bytes, ChecksumSeed(directory.Identity, name), kind, $"{directory.Path}/{name}", out ReadOnlySpan<byte> payload)
        )
        {
            return payload.ToArray();
        }

        directory.FoundDamaged(name);
        return null;
    }

    /// <summary>Validates a whole file. This is the fuzzing entry point for all framed files.</summary>
    /// <param name="place">The checksum seed from <see cref="ChecksumSeed"/>.</param>
    public static bool TryParse(ReadOnlySpan<byte> bytes, uint place, FileKind kind, string path, out ReadOnlySpan<byte> payload)
    {
        payload = default;
        if (
            bytes.Length < HeaderSize
            || bytes[0] != 'G'
            || bytes[1] != 'Q'
            || bytes[3] != (byte)kind
            || BinaryPrimitives.ReadInt32BigEndian(bytes[4..]) != bytes.Length - HeaderSize
            || BinaryPrimitives.ReadUInt32BigEndian(bytes[ChecksumAt..]) != Checksum(place, bytes[..ChecksumAt], bytes[HeaderSize..])
        )
        {
            return false;
        }

        if (bytes[2] > Version)
        {
            throw new NewerFormatException(path, bytes[2], Version);
        }

        payload = bytes[HeaderSize..];
        return true;
    }

    /// <summary>Returns the checksum seed that binds a file to its log identity and file name.</summary>
    public static uint ChecksumSeed(LogIdentity identity, string name)
    {
        Span<byte> place = stackalloc byte[LogIdentity.Size + MaxNameBytes];
        identity.Write(place);
        return Crc32C.Compute(place[..(LogIdentity.Size + Encoding.ASCII.GetBytes(name, place[LogIdentity.Size..]))]);
    }

    /// <summary>Writes the header and payload without copying the payload, because state snapshots can be large.</summary>
    private static void Write(ILogFile file, uint place, FileKind kind, ReadOnlySpan<byte> payload)
    {
        Invariant.Check(payload.Length <= MaxPayloadBytes - HeaderSize, "a framed file is bounded", MaxPayloadBytes, payload.Length);
        Span<byte> header = stackalloc byte[HeaderSize];
        header[0] = (byte)'G';
        header[1] = (byte)'Q';
        header[2] = Version;
        header[3] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(header[4..], payload.Length);
        BinaryPrimitives.WriteUInt32BigEndian(header[ChecksumAt..], Checksum(place, header[..ChecksumAt], payload));
        file.Write(0, header);
        file.Write(HeaderSize, payload);
    }

    private static uint Checksum(uint place, ReadOnlySpan<byte> start, ReadOnlySpan<byte> payload) =>
        Crc32C.Append(Crc32C.Append(place, start), payload);
}
