using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups;

/// <summary>The values are part of the peer protocol.</summary>
internal enum StagingStep
{
    None = 0,

    /// <summary>Starts or resumes an upload. The data is its <see cref="ImportOptions"/>. Returns the position.</summary>
    Open = 1,

    /// <summary>Adds data to an upload. Returns the position.</summary>
    Write = 2,

    /// <summary>Gives a complete upload the name of the partition's directory. Returns its highest leader epoch.</summary>
    Install = 3,

    /// <summary>Deletes the uploads that a committed or cancelled topic no longer needs.</summary>
    Discard = 4,

    /// <summary>Returns the bytes that uploads can use on the node's disk. Needs format level 3.</summary>
    Measure = 5,

    /// <summary>Deletes the uncommitted replicas, except those in the data, which lists partition names. Needs format level 4.</summary>
    Prune = 6,

    /// <summary>
    /// Extends a standby's log from the offset in the position. The data is a <see cref="StagedLog"/>, the segment size, an end offset
    /// and the batches. Returns the end of the log. Needs format level 4.
    /// </summary>
    Extend = 7,

    /// <summary>Fails unless the node has the options in the data, one per line. Needs format level 5.</summary>
    CompareOptions = 8,
}

/// <summary>A request to the <see cref="RestoreStaging"/> of a replica.</summary>
internal sealed record StagingCall(StagingStep Step, TopicPartition Partition, long Position = 0, ReadOnlyMemory<byte> Data = default)
{
    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte((byte)Step);
        to.WriteGuid(Partition.Topic.Value);
        to.WriteInt32(Partition.Partition.Value);
        to.WriteInt64(Position);
        to.WriteBlob(Data.Span);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    public static StagingCall? Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        StagingCall call = new(
            (StagingStep)from.ReadByte(),
            new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())),
            from.ReadNumber(),
            from.ReadBlob(int.MaxValue).ToArray()
        );
        return from.IsAtEnd ? call : null;
    }
}
