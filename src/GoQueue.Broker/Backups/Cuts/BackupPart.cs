using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>An immutable object with batches, or with a piece of a snapshot or of a pending file.</summary>
/// <param name="Cut">The number of the cut that uploaded the part. Later cuts may reuse the part.</param>
/// <param name="Hash">The first half of the content's SHA-256 hash.</param>
internal readonly record struct BackupPart(long Cut, Guid Hash, int Size)
{
    public const string Root = "parts/";

    /// <summary>A part ends with the batches that reach this size.</summary>
    public const int TargetBytes = 4 << 20;

    public static BackupPart Of(long cut, ReadOnlySpan<byte> content) =>
        new(cut, new Guid(SHA256.HashData(content).AsSpan(0, 16), bigEndian: true), content.Length);

    public static string PrefixOf(Generation generation) => $"{Root}{generation}/";

    public static string PrefixOf(Generation generation, long cut) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(generation)}{cut:D12}-");

    public string KeyIn(Generation generation) => $"{PrefixOf(generation, Cut)}{Hash:N}";

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Cut);
        to.WriteGuid(Hash);
        to.WriteInt32(Size);
    }

    public static BackupPart Read(ref FieldReader from)
    {
        BackupPart part = new(from.ReadNumber(), from.ReadGuid(), from.ReadInt32());
        if (part.Size is < 0 or > BackupFrames.MaxPayloadBytes)
        {
            from.Break();
        }

        return part;
    }
}
