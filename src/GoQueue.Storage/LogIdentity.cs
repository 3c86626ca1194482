using System.Buffers.Binary;
using GoQueue.Core;

namespace GoQueue.Storage;

/// <summary>
/// Identifies a log. Every segment starts with the identity and every index is validated against it. An intact file of another log, from a
/// misdirected write or a wrong restore, is thus detected as corruption (ADR 0016).
/// </summary>
/// <param name="Owner">The topic id or, for a metadata log, the data directory's incarnation.</param>
/// <param name="Number">The partition number; -1 for a metadata log.</param>
public readonly record struct LogIdentity(Guid Owner, int Number)
{
    /// <summary>Length of the encoded form: the owner, then the number, big-endian.</summary>
    internal const int Size = 20;

    /// <summary>Returns a partition's log identity. It is the same on every replica, so that whole segments can be copied.</summary>
    public static LogIdentity Of(TopicPartition partition) => new(partition.Topic.Value, partition.Partition.Value);

    /// <summary>
    /// Returns the identity of one data directory's metadata log. It differs per node, because another node's log does not reflect what
    /// this node acknowledged.
    /// </summary>
    public static LogIdentity OfMetadata(Guid incarnation) => new(incarnation, -1);

    internal void Write(Span<byte> target)
    {
        bool isWritten = Owner.TryWriteBytes(target, bigEndian: true, out _);
        Invariant.Check(isWritten, "an identity has room");
        BinaryPrimitives.WriteInt32BigEndian(target[16..], Number);
    }

    internal static LogIdentity Read(ReadOnlySpan<byte> source) =>
        new(new Guid(source[..16], bigEndian: true), BinaryPrimitives.ReadInt32BigEndian(source[16..]));

    /// <summary>Formats the identity like a partition's directory name.</summary>
    public override string ToString() => Number < 0 ? $"metadata of {Owner:n}" : $"{new TopicId(Owner)}-{Number}";
}
