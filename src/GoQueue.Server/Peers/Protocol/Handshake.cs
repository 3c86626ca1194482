using System.Buffers.Binary;
using GoQueue.Server.Peers.Connections;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>The result of reading a handshake message: the message or an error.</summary>
internal readonly record struct HandshakeRead<T>(T? Greeting, HandshakeRejectionReason Reason, string Problem)
    where T : class
{
    /// <summary>A hello as it was received, including fields that this program does not know. The secret exchange signs it.</summary>
    public byte[]? Bytes { get; init; }

    public static HandshakeRead<T> Failed(HandshakeRejectionReason reason, string problem) => new(null, reason, problem);
}

/// <summary>Reads and sends handshake messages for both sides. This class limits their size; the caller's token limits the time.</summary>
internal static class Handshake
{
    private const ushort HandshakeRecord = 0x1603; // the first bytes of a TLS handshake

    public static ValueTask SendAsync(PeerWire wire, byte[] greeting) => wire.SendAsync([new ArraySegment<byte>(greeting)]);

    /// <summary>
    /// Reads the hello on the accepting side. Recognizes other protocols, to help diagnose clients that use the wrong port.
    /// </summary>
    public static async Task<HandshakeRead<Hello>> ReadHelloAsync(PeerWire wire, CancellationToken cancellationToken)
    {
        (byte[]? bytes, string problem) = await ReadAsync(wire, cancellationToken);
        if (bytes is null)
        {
            return HandshakeRead<Hello>.Failed(HandshakeRejectionReason.None, problem);
        }

        bool isRead = Greeting.TryReadHello(bytes, out Hello? hello, out ushort lowest, out ushort highest);
        bool isIntact = lowest != 0 || highest != 0;
        if (isIntact && Greeting.Choose(lowest, highest) is null)
        {
            return HandshakeRead<Hello>.Failed(
                HandshakeRejectionReason.VersionNotSupported,
                $"the caller supports {Versions(lowest, highest)} of the peer protocol, and the listener supports "
                    + $"{Versions(Greeting.LowestVersion, Greeting.Version)}; upgrade the older node"
            );
        }

        return isRead
            ? new HandshakeRead<Hello>(hello, HandshakeRejectionReason.None, string.Empty) { Bytes = bytes }
            : HandshakeRead<Hello>.Failed(HandshakeRejectionReason.Malformed, "the caller's handshake message is corrupt");
    }

    /// <summary>Reads the welcome on the connecting side.</summary>
    public static async Task<HandshakeRead<Welcome>> ReadWelcomeAsync(PeerWire wire, CancellationToken cancellationToken)
    {
        (byte[]? bytes, string problem) = await ReadAsync(wire, cancellationToken);
        return ParseWelcome(bytes, problem);
    }

    /// <summary>Parses the result of <see cref="ReadAsync"/>.</summary>
    public static HandshakeRead<Welcome> ParseWelcome(byte[]? bytes, string problem)
    {
        if (bytes is null)
        {
            return HandshakeRead<Welcome>.Failed(
                problem.Length == 0 ? HandshakeRejectionReason.None : HandshakeRejectionReason.Malformed,
                problem
            );
        }

        if (!Greeting.TryReadWelcome(bytes, out Welcome? welcome))
        {
            return HandshakeRead<Welcome>.Failed(HandshakeRejectionReason.Malformed, "the handshake response is corrupt");
        }

        bool isSpoken = welcome.Reason != HandshakeRejectionReason.None || Greeting.Choose(welcome.Version, welcome.Version) is not null;
        return isSpoken
            ? new HandshakeRead<Welcome>(welcome, HandshakeRejectionReason.None, string.Empty)
            : HandshakeRead<Welcome>.Failed(
                HandshakeRejectionReason.VersionNotSupported,
                $"the remote node chose version {welcome.Version} of the peer protocol, but this node offered "
                    + $"{Versions(Greeting.LowestVersion, Greeting.Version)}"
            );
    }

    /// <summary>Reads one handshake message. On failure, returns null and a description, which is empty if no data arrived.</summary>
    public static async Task<(byte[]? Bytes, string Problem)> ReadAsync(PeerWire wire, CancellationToken cancellationToken)
    {
        byte[] bytes = new byte[Greeting.PrefixSize];
        int have = 0;
        while (have < bytes.Length)
        {
            int count = await wire.ReceiveAsync(bytes.AsMemory(have), cancellationToken);
            if (count == 0)
            {
                return (null, have == 0 ? string.Empty : "the remote side closed the connection during the handshake");
            }

            have += count;
            if (have >= 4 && !Greeting.HasMagic(bytes))
            {
                return (null, DescribeForeignProtocol(bytes));
            }

            if (have == Greeting.PrefixSize && bytes.Length == Greeting.PrefixSize)
            {
                int body = Greeting.BodyLength(bytes);
                if (body < 0)
                {
                    return (null, $"the handshake message exceeds the limit of {Greeting.MaxBody} bytes");
                }

                Array.Resize(ref bytes, Greeting.PrefixSize + body);
            }
        }

        return (bytes, string.Empty);
    }

    private static string Versions(ushort lowest, ushort highest) =>
        lowest == highest ? $"version {lowest}" : $"versions {lowest} to {highest}";

    private static string DescribeForeignProtocol(ReadOnlySpan<byte> first)
    {
        if (BinaryPrimitives.ReadUInt16BigEndian(first) == HandshakeRecord)
        {
            return "the remote side uses TLS, but peer-tls is not configured on this node";
        }

        ReadOnlySpan<byte> verb = first[..4];
        if (verb.SequenceEqual("PRI "u8))
        {
            return "the remote side uses HTTP/2 (gRPC); the peer port is only for nodes, and clients must use the HTTP or gRPC port";
        }

        bool isHttp =
            verb.SequenceEqual("GET "u8)
            || verb.SequenceEqual("POST"u8)
            || verb.SequenceEqual("PUT "u8)
            || verb.SequenceEqual("HEAD"u8)
            || verb.SequenceEqual("DELE"u8)
            || verb.SequenceEqual("PATC"u8)
            || verb.SequenceEqual("OPTI"u8)
            || verb.SequenceEqual("HTTP"u8);
        return isHttp
            ? "the remote side uses HTTP; the peer port is only for nodes, and clients must use the HTTP or gRPC port"
            : $"the remote side does not use the peer protocol (its first bytes are {Convert.ToHexString(verb)})";
    }
}
