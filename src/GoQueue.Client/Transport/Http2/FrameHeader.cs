using System.Buffers.Binary;

namespace GoQueue.Client.Transport.Http2;

/// <summary>The nine bytes before every frame (RFC 9113, 4.1).</summary>
/// <param name="Length">Bytes of the payload.</param>
/// <param name="Type">What it is; unknown types are ignored.</param>
/// <param name="Flags">Their meaning depends on the type.</param>
/// <param name="Call">The stream; 0 for the connection.</param>
internal readonly record struct FrameHeader(int Length, FrameType Type, FrameFlags Flags, int Call)
{
    public const int Size = 9;

    /// <summary>The ACK flag of SETTINGS and PING frames, which is the same bit as END_STREAM.</summary>
    public const FrameFlags Ack = FrameFlags.EndOfCall;

    public static FrameHeader Read(ReadOnlySpan<byte> from) =>
        new(
            (from[0] << 16) | (from[1] << 8) | from[2],
            (FrameType)from[3],
            (FrameFlags)from[4],
            BinaryPrimitives.ReadInt32BigEndian(from[5..]) & int.MaxValue
        );

    public void Write(Span<byte> to)
    {
        to[0] = (byte)(Length >> 16);
        to[1] = (byte)(Length >> 8);
        to[2] = (byte)Length;
        to[3] = (byte)Type;
        to[4] = (byte)Flags;
        BinaryPrimitives.WriteInt32BigEndian(to[5..], Call);
    }

    public bool Has(FrameFlags flag) => (Flags & flag) != 0;
}

internal enum FrameType : byte
{
    Data = 0,
    Headers = 1,
    Priority = 2,
    Reset = 3,
    Settings = 4,
    PushPromise = 5,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

[Flags]
internal enum FrameFlags : byte
{
    None = 0,

    /// <summary>END_STREAM, on DATA and HEADERS frames.</summary>
    EndOfCall = 1,
    EndOfHeaders = 4,
    Padded = 8,
    Priority = 0x20,
}
