using System.Buffers.Binary;
using GoQueue.Core;

namespace GoQueue.Broker.Registration;

/// <summary>
/// The heartbeat that a broker sends to the controller five times a second. Format: docs/internals/protocols/broker-heartbeat.md.
/// </summary>
/// <param name="Applied">The broker's metadata version.</param>
/// <param name="Clock">
/// The broker's clock. None is omitted on the wire, because nodes at format level 0 neither send nor read this field.
/// </param>
internal readonly record struct Heartbeat(BrokerEpoch Epoch, long Applied, bool WantsToStop, UnixMillis Clock)
{
    /// <summary>The end of the year 9999, in ms.</summary>
    public const long LatestClock = 253_402_300_799_999;

    private const byte Version = 1;
    private const int SizeWithoutClock = 1 + 8 + 8 + 1;
    private const int Size = SizeWithoutClock + 8;

    public SharedBuffer Encode()
    {
        SharedBuffer buffer = SharedBuffer.Rent(Clock.IsNone ? SizeWithoutClock : Size);
        Span<byte> bytes = buffer.Span;
        bytes[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[9..], Applied);
        bytes[17] = WantsToStop ? (byte)1 : (byte)0;
        if (!Clock.IsNone)
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes[SizeWithoutClock..], Clock.Value);
        }

        return buffer;
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<Heartbeat> Decode(ReadOnlySpan<byte> bytes)
    {
        UnixMillis clock =
            bytes.Length == Size ? new UnixMillis(BinaryPrimitives.ReadInt64BigEndian(bytes[SizeWithoutClock..])) : UnixMillis.None;
        bool isFine =
            bytes.Length == (clock.IsNone ? SizeWithoutClock : Size) && clock.Value <= LatestClock && bytes[0] == Version && bytes[17] <= 1;
        return isFine
            ? new Heartbeat(
                new BrokerEpoch(BinaryPrimitives.ReadInt64BigEndian(bytes[1..])),
                BinaryPrimitives.ReadInt64BigEndian(bytes[9..]),
                bytes[17] == 1,
                clock
            )
            : new Error(
                ErrorCode.MalformedRequest,
                $"expected a heartbeat of {Size} bytes and version {Version}; received {bytes.Length} bytes"
            );
    }
}

/// <summary>The controller's response to a heartbeat.</summary>
/// <param name="MayStop">True when the broker has no leadership left that can be transferred.</param>
/// <param name="Clock">The cluster time. None is omitted on the wire.</param>
internal readonly record struct ControllerHeartbeatReply(bool MayStop, ClockResponse Clock)
{
    private const byte Version = 1;
    private const int SizeWithoutClock = 1 + 1;
    private const int Size = SizeWithoutClock + 8;

    public SharedBuffer Encode()
    {
        SharedBuffer buffer = SharedBuffer.Rent(Clock == ClockResponse.None ? SizeWithoutClock : Size);
        buffer.Span[0] = Version;
        buffer.Span[1] = MayStop ? (byte)1 : (byte)0;
        if (Clock != ClockResponse.None)
        {
            BinaryPrimitives.WriteInt64BigEndian(buffer.Span[SizeWithoutClock..], Clock.Value);
        }

        return buffer;
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<ControllerHeartbeatReply> Decode(ReadOnlySpan<byte> bytes)
    {
        ClockResponse clock =
            bytes.Length == Size ? new ClockResponse(BinaryPrimitives.ReadInt64BigEndian(bytes[SizeWithoutClock..])) : ClockResponse.None;
        return
            bytes.Length is Size or SizeWithoutClock
            && bytes[0] == Version
            && bytes[1] <= 1
            && clock.Value is >= -1 and <= Heartbeat.LatestClock
            ? new ControllerHeartbeatReply(bytes[1] == 1, clock)
            : new Error(
                ErrorCode.MalformedRequest,
                $"expected a heartbeat response of {Size} bytes and version {Version}; received {bytes.Length} bytes"
            );
    }
}
