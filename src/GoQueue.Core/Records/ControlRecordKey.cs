using System.Buffers.Binary;

namespace GoQueue.Core.Records;

/// <summary>
/// The key of a record in a control batch: a version and a type, both int16. Types 0 and 1 are Kafka's transaction markers, and GoQueue's
/// types start at <see cref="FirstOwnType"/>. Readers skip unknown types.
/// </summary>
public readonly record struct ControlRecordKey(short Version, short Type)
{
    public const int Size = 4;
    public const short AbortMarker = 0;
    public const short CommitMarker = 1;

    /// <summary>The lowest type of GoQueue's state records.</summary>
    public const short FirstOwnType = 100;

    /// <summary>A snapshot that supersedes all earlier state records, so that compaction may drop them.</summary>
    public const short StateSnapshot = 101;

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteInt16BigEndian(destination, Version);
        BinaryPrimitives.WriteInt16BigEndian(destination[2..], Type);
    }

    /// <summary>Returns false if the key is too short. Longer keys are accepted, because later versions may extend them.</summary>
    public static bool TryRead(ReadOnlySpan<byte> key, out ControlRecordKey result)
    {
        if (key.Length < Size)
        {
            result = default;
            return false;
        }

        result = new ControlRecordKey(BinaryPrimitives.ReadInt16BigEndian(key), BinaryPrimitives.ReadInt16BigEndian(key[2..]));
        return true;
    }
}
