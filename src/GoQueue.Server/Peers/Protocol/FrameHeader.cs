using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>The 24 bytes before every payload (docs/internals/protocols/peer-protocol.md). Integers are big-endian.</summary>
/// <param name="Length">Bytes of the payload.</param>
/// <param name="Correlation">Matches a reply to its request; zero for other frames.</param>
/// <param name="PayloadCrc">CRC-32C of the payload.</param>
internal readonly record struct FrameHeader(
    FrameType Type,
    PeerChannel Channel,
    PeerMessageKind Kind,
    ulong Correlation,
    int Length,
    uint PayloadCrc
)
{
    public const int Size = 24;

    private const int LengthAt = 0;
    private const int TypeAt = 4;
    private const int ChannelAt = 5;
    private const int KindAt = 6;
    private const int CorrelationAt = 8;
    private const int PayloadCrcAt = 16;
    private const int HeaderCrcAt = 20;

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteInt32BigEndian(destination[LengthAt..], Length);
        destination[TypeAt] = (byte)Type;
        destination[ChannelAt] = (byte)Channel;
        BinaryPrimitives.WriteUInt16BigEndian(destination[KindAt..], (ushort)Kind);
        BinaryPrimitives.WriteUInt64BigEndian(destination[CorrelationAt..], Correlation);
        BinaryPrimitives.WriteUInt32BigEndian(destination[PayloadCrcAt..], PayloadCrc);
        BinaryPrimitives.WriteUInt32BigEndian(destination[HeaderCrcAt..], Crc32C.Compute(destination[..HeaderCrcAt]));
    }

    /// <summary>
    /// Parses a header received on <paramref name="channel"/>. Verifies the checksum before using any field, and rejects lengths above the
    /// channel's limit. A bad header means that framing is lost, so the connection must close.
    /// </summary>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes,
        PeerChannel channel,
        out FrameHeader header,
        [NotNullWhen(false)] out string? problem
    )
    {
        header = default;
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[HeaderCrcAt..]) != Crc32C.Compute(bytes[..HeaderCrcAt]))
        {
            problem = "a frame header has a wrong checksum";
            return false;
        }

        header = new FrameHeader(
            (FrameType)bytes[TypeAt],
            (PeerChannel)bytes[ChannelAt],
            (PeerMessageKind)BinaryPrimitives.ReadUInt16BigEndian(bytes[KindAt..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[CorrelationAt..]),
            BinaryPrimitives.ReadInt32BigEndian(bytes[LengthAt..]),
            BinaryPrimitives.ReadUInt32BigEndian(bytes[PayloadCrcAt..])
        );
        problem = header switch
        {
            { Type: FrameType.None or > FrameType.Refusal } => $"unknown frame type {(byte)header.Type}",
            { Channel: var named } when named != channel => $"a frame of channel {(byte)named} arrived on channel {channel}",
            { Length: var length } when length < 0 || length > PeerLimits.MaxPayload(channel) =>
                $"a frame has {(uint)length} bytes; the limit of channel {channel} is {PeerLimits.MaxPayload(channel)}",
            _ => null,
        };
        return problem is null;
    }
}
