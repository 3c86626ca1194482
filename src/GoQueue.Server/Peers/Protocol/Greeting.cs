using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>The purpose of a connection.</summary>
internal enum HelloPurpose : byte
{
    /// <summary>To carry one channel of a link.</summary>
    Link = 0,

    /// <summary>To query the listener's identity. The connection closes after the response.</summary>
    Probe = 1,
}

/// <summary>Why a connection was rejected. The values are part of the protocol.</summary>
internal enum HandshakeRejectionReason : ushort
{
    None = 0,
    Malformed = 1,
    VersionNotSupported = 2,
    WrongCluster = 3,
    WrongNode = 4,
    SameNodeTwice = 5,
    Self = 6,
    Overloaded = 7,
    Unauthenticated = 8,
}

/// <summary>The first handshake message, sent by the connecting side.</summary>
/// <param name="Link">A random ID shared by the three connections of a link.</param>
/// <param name="Expected">The expected ID of the listening node; null for a probe.</param>
internal sealed record Hello(
    ushort LowestVersion,
    ushort HighestVersion,
    HelloPurpose Purpose,
    PeerChannel Channel,
    ulong Link,
    PeerIdentity Sender,
    NodeId? Expected
);

/// <summary>The handshake response: the negotiated version, or a rejection with its reason.</summary>
internal sealed record Welcome(ushort Version, PeerIdentity? Sender, HandshakeRejectionReason Reason, string Detail);

/// <summary>
/// Encodes and decodes the hello and welcome messages. Their first 16 bytes mean the same in every version, and readers ignore unknown
/// trailing fields, so a version mismatch can always be reported (docs/internals/protocols/peer-protocol.md).
/// </summary>
internal static class Greeting
{
    /// <summary>
    /// The highest supported protocol version. It covers all messages between nodes, not only the framing. For a change that older nodes
    /// cannot read, increment it (once per release) and add a row to the table in docs/internals/protocols/peer-protocol.md.
    /// </summary>
    public const ushort Version = 2;

    /// <summary>The lowest supported version. It equals the current one, because no older version was released.</summary>
    public const ushort LowestVersion = 2;

    public const int PrefixSize = 16;

    /// <summary>The maximum number of bytes after the prefix.</summary>
    public const int MaxBody = 1024;

    private const uint Magic = 0x47515052; // "GQPR"
    private const int FirstVersionAt = 4;
    private const int SecondVersionAt = 6;
    private const int LengthAt = 8;
    private const int CrcAt = 12;

    /// <summary>Returns the highest common version, or null if the ranges do not overlap.</summary>
    public static ushort? Choose(ushort lowest, ushort highest)
    {
        ushort chosen = Math.Min(highest, Version);
        return chosen >= Math.Max(lowest, LowestVersion) ? chosen : null;
    }

    public static byte[] Write(Hello hello)
    {
        GreetingWriter body = new();
        body.Byte((byte)hello.Purpose);
        body.Byte((byte)hello.Channel);
        body.UInt64(hello.Link);
        WriteIdentity(body, hello.Sender);
        body.Text(hello.Expected?.Value ?? string.Empty);
        WriteIds(body, hello.Sender);
        return Frame(hello.LowestVersion, hello.HighestVersion, body.Bytes);
    }

    public static byte[] Write(Welcome welcome)
    {
        GreetingWriter body = new();
        if (welcome.Sender is { } sender)
        {
            WriteIdentity(body, sender);
            WriteIds(body, sender);
        }
        else
        {
            body.LongText(welcome.Detail);
        }

        return Frame(welcome.Version, (ushort)welcome.Reason, body.Bytes);
    }

    public static byte[] Write(SecretStep step, ReadOnlySpan<byte> body) => Frame(0, (ushort)step, body);

    /// <summary>The body of a message of the secret exchange; null if the bytes are anything but the expected step.</summary>
    public static byte[]? ReadStep(ReadOnlySpan<byte> bytes, SecretStep expected) =>
        IsIntact(bytes) && BinaryPrimitives.ReadUInt32BigEndian(bytes[FirstVersionAt..]) == (uint)expected
            ? bytes[PrefixSize..].ToArray()
            : null;

    /// <summary>Returns whether the input starts with the handshake magic. Requires at least four bytes.</summary>
    public static bool HasMagic(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32BigEndian(bytes) == Magic;

    /// <summary>Returns the body length from the prefix, or a negative value if it exceeds the limit.</summary>
    public static int BodyLength(ReadOnlySpan<byte> prefix)
    {
        uint length = BinaryPrimitives.ReadUInt32BigEndian(prefix[LengthAt..]);
        return length <= MaxBody ? (int)length : -1;
    }

    public static bool TryReadHello(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Hello? hello, out ushort lowest, out ushort highest)
    {
        hello = null;
        lowest = 0;
        highest = 0;
        if (!IsIntact(bytes))
        {
            return false;
        }

        lowest = BinaryPrimitives.ReadUInt16BigEndian(bytes[FirstVersionAt..]);
        highest = BinaryPrimitives.ReadUInt16BigEndian(bytes[SecondVersionAt..]);
        GreetingReader body = new(bytes[PrefixSize..]);
        HelloPurpose purpose = (HelloPurpose)body.Byte();
        PeerChannel channel = (PeerChannel)body.Byte();
        ulong link = body.UInt64();
        PeerIdentity? sender = ReadIdentity(ref body);
        string expected = body.Text();
        if (body.IsBroken || sender is null || purpose > HelloPurpose.Probe || channel > PeerChannel.Bulk)
        {
            return false;
        }

        hello = new Hello(
            lowest,
            highest,
            purpose,
            channel,
            link,
            ReadIds(body, sender),
            expected.Length == 0 ? null : new NodeId(expected)
        );
        return true;
    }

    public static bool TryReadWelcome(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Welcome? welcome)
    {
        welcome = null;
        if (!IsIntact(bytes))
        {
            return false;
        }

        ushort version = BinaryPrimitives.ReadUInt16BigEndian(bytes[FirstVersionAt..]);
        HandshakeRejectionReason reason = (HandshakeRejectionReason)BinaryPrimitives.ReadUInt16BigEndian(bytes[SecondVersionAt..]);
        GreetingReader body = new(bytes[PrefixSize..]);
        if (reason != HandshakeRejectionReason.None)
        {
            welcome = new Welcome(0, null, reason, body.LongText());
            return !body.IsBroken;
        }

        PeerIdentity? sender = ReadIdentity(ref body);
        if (body.IsBroken || sender is null || version == 0)
        {
            return false;
        }

        welcome = new Welcome(version, ReadIds(body, sender), HandshakeRejectionReason.None, string.Empty);
        return true;
    }

    private static bool IsIntact(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= PrefixSize
        && HasMagic(bytes)
        && BodyLength(bytes) == bytes.Length - PrefixSize
        && BinaryPrimitives.ReadUInt32BigEndian(bytes[CrcAt..]) == Checksum(bytes);

    private static byte[] Frame(ushort first, ushort second, ReadOnlySpan<byte> body)
    {
        Invariant.Check(body.Length <= MaxBody, "a greeting is short");
        byte[] bytes = new byte[PrefixSize + body.Length];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(FirstVersionAt), first);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(SecondVersionAt), second);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(LengthAt), body.Length);
        body.CopyTo(bytes.AsSpan(PrefixSize));
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(CrcAt), Checksum(bytes));
        return bytes;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes) => Crc32C.Append(Crc32C.Compute(bytes[..CrcAt]), bytes[PrefixSize..]);

    private static void WriteIdentity(GreetingWriter body, PeerIdentity identity)
    {
        body.UInt64(identity.Features);
        body.Guid(identity.Incarnation);
        body.UInt16((ushort)identity.Port);
        body.Text(identity.Node.Value);
        body.Text(identity.ClusterId ?? string.Empty);
        body.Text(identity.Host);
    }

    /// <summary>Writes the fields that follow those of release 0.4.0.</summary>
    private static void WriteIds(GreetingWriter body, PeerIdentity identity)
    {
        if (identity.Process != Guid.Empty)
        {
            body.Guid(identity.Formation);
            body.Guid(identity.Process);
        }
    }

    private static PeerIdentity ReadIds(GreetingReader rest, PeerIdentity identity) =>
        identity with { Formation = rest.Guid(), Process = rest.Guid() } is var extended && !rest.IsBroken ? extended : identity;

    private static PeerIdentity? ReadIdentity(ref GreetingReader body)
    {
        ulong features = body.UInt64();
        Guid incarnation = body.Guid();
        ushort port = body.UInt16();
        string node = body.Text();
        string cluster = body.Text();
        string host = body.Text();
        return body.IsBroken || node.Length is 0 or > 64 || incarnation == System.Guid.Empty
            ? null
            : new PeerIdentity(new NodeId(node), incarnation, cluster.Length == 0 ? null : cluster, features, host, port);
    }
}
