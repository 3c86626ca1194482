using System.Buffers.Binary;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>The kind of a forwarded request. The values are part of the peer protocol.</summary>
internal enum ForwardedCall : byte
{
    Publish = 1,
    Fetch = 2,
    Offsets = 3,
    OffsetForTime = 4,
    LogStart = 5,
    Operation = 6,
}

/// <summary>
/// The header of a forwarded request. It is followed by the batch of a publish or the body of an operation
/// (docs/internals/protocols/forwarding.md).
/// </summary>
/// <param name="MetadataVersion">The sender's metadata version. The receiver catches up to it before rejecting the request.</param>
/// <param name="TraceParent">W3C trace context of the request; empty without.</param>
/// <param name="Acks">The acks level of a publish. For a fetch, None allows uncommitted reads.</param>
/// <param name="Position">The offset of a fetch, the timestamp of a lookup, or the kind of an operation.</param>
/// <param name="MaxBytes">The size limit of a fetch. For a publish, the known partition count from <see cref="PublishRequest"/>.</param>
/// <param name="WaitMillis">The long-poll time of a fetch or an operation.</param>
/// <param name="LastEpoch">For a fetch, the leader epoch that the reader saw for the preceding record; -1 if not given.</param>
internal readonly record struct ForwardedMessage(
    ForwardedCall Call,
    TopicPartition Partition,
    long MetadataVersion,
    string TraceParent,
    Acks Acks = Acks.All,
    long Position = 0,
    int MaxBytes = 0,
    int WaitMillis = 0,
    int LastEpoch = -1
)
{
    private const byte Version = 1;
    private const byte FetchVersion = 2; // version 1 has no epochs
    private const int FixedSize = 1 + 1 + 16 + 4 + 8 + 1 + 8 + 4 + 4 + 1;
    private const int EpochSize = 4;
    private const int MaxTraceBytes = byte.MaxValue;

    /// <summary>Writes the header into a buffer with <paramref name="bodyBytes"/> of space after it.</summary>
    public SharedBuffer Write(int bodyBytes, out int headBytes)
    {
        int trace = Encoding.UTF8.GetByteCount(TraceParent);
        trace = trace <= MaxTraceBytes ? trace : 0;
        bool isFetch = Call == ForwardedCall.Fetch;
        int fixedBytes = isFetch ? FixedSize + EpochSize : FixedSize;
        headBytes = fixedBytes + trace;
        SharedBuffer buffer = SharedBuffer.Rent(checked(headBytes + bodyBytes));
        Span<byte> to = buffer.Span;
        to[0] = isFetch ? FetchVersion : Version;
        to[1] = (byte)Call;
        Partition.Topic.Value.TryWriteBytes(to[2..]);
        BinaryPrimitives.WriteInt32LittleEndian(to[18..], Partition.Partition.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[22..], MetadataVersion);
        to[30] = (byte)Acks;
        BinaryPrimitives.WriteInt64LittleEndian(to[31..], Position);
        BinaryPrimitives.WriteInt32LittleEndian(to[39..], MaxBytes);
        BinaryPrimitives.WriteInt32LittleEndian(to[43..], WaitMillis);
        to[47] = (byte)trace;
        if (isFetch)
        {
            BinaryPrimitives.WriteInt32LittleEndian(to[FixedSize..], LastEpoch);
        }

        if (trace > 0)
        {
            Encoding.UTF8.GetBytes(TraceParent, to[fixedBytes..]);
        }

        return buffer;
    }

    /// <summary>Errors: MalformedRequest, UnsupportedBatchVersion (a node of another version sent it).</summary>
    public static Result<ForwardedMessage> Read(ReadOnlySpan<byte> from, out int headBytes)
    {
        headBytes = 0;
        if (from.Length > 0 && from[0] is not (Version or FetchVersion))
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"a forwarded request has version {from[0]}; this node supports {Version} and {FetchVersion}"
            );
        }

        bool hasEpoch = from.Length > 0 && from[0] == FetchVersion;
        int fixedBytes = hasEpoch ? FixedSize + EpochSize : FixedSize;
        if (from.Length < fixedBytes || from.Length < fixedBytes + from[47])
        {
            return new Error(ErrorCode.MalformedRequest, $"a forwarded request of {from.Length} bytes is shorter than its header");
        }

        headBytes = fixedBytes + from[47];
        ForwardedMessage read = new(
            (ForwardedCall)from[1],
            new TopicPartition(new TopicId(new Guid(from[2..18])), new PartitionIndex(BinaryPrimitives.ReadInt32LittleEndian(from[18..]))),
            BinaryPrimitives.ReadInt64LittleEndian(from[22..]),
            Encoding.UTF8.GetString(from[fixedBytes..headBytes]),
            (Acks)from[30],
            BinaryPrimitives.ReadInt64LittleEndian(from[31..]),
            BinaryPrimitives.ReadInt32LittleEndian(from[39..]),
            BinaryPrimitives.ReadInt32LittleEndian(from[43..]),
            hasEpoch ? BinaryPrimitives.ReadInt32LittleEndian(from[FixedSize..]) : -1
        );
        bool fits =
            Enum.IsDefined(read.Call)
            && Enum.IsDefined(read.Acks)
            && read.Position >= 0
            && read.MaxBytes >= 0
            && read.WaitMillis >= 0
            && read.LastEpoch >= -1
            && (!hasEpoch || read.Call == ForwardedCall.Fetch);
        return fits ? read : new Error(ErrorCode.MalformedRequest, $"a forwarded request has fields that are out of range: {read}");
    }
}
