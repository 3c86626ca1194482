using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>The header of HAProxy's PROXY protocol: a line of text in version 1, and binary in version 2.</summary>
/// <param name="Client">Null if the connection is the proxy's own, such as a health check.</param>
internal readonly record struct ProxyHeader(int Length, IPEndPoint? Client)
{
    private const int MaxLineBytes = 107;
    private const int FixedBytes = 16;
    private const byte LocalCommand = 0x20;
    private const byte ProxyCommand = 0x21;
    private const byte TcpOverV4 = 0x11;
    private const byte TcpOverV6 = 0x21;

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <summary>Returns null if the header is incomplete.</summary>
    /// <exception cref="InvalidDataException">The input does not start with a header.</exception>
    public static ProxyHeader? Parse(ReadOnlySequence<byte> input)
    {
        ReadOnlySpan<byte> start = input.Slice(0, Math.Min(input.Length, MaxLineBytes)).ToArray();
        if (MayStartWith(start, Signature))
        {
            return start.Length < FixedBytes ? null : ParseBinary(start, input.Length);
        }

        int end = start.IndexOf("\r\n"u8);
        if (!MayStartWith(start, "PROXY "u8) || (end < 0 && start.Length == MaxLineBytes))
        {
            throw new InvalidDataException("the header is missing");
        }

        return end < 0 ? null : new ProxyHeader(end + 2, ParseLine(Encoding.ASCII.GetString(start[..end])));
    }

    private static bool MayStartWith(ReadOnlySpan<byte> input, ReadOnlySpan<byte> prefix) =>
        input.StartsWith(prefix) || prefix.StartsWith(input);

    private static IPEndPoint? ParseLine(string line) =>
        line.Split(' ') switch
        {
            [_, "UNKNOWN", ..] => null,
            [_, "TCP4" or "TCP6", var source, _, var sourcePort, _]
                when IPAddress.TryParse(source, out IPAddress? address)
                    && ushort.TryParse(sourcePort, CultureInfo.InvariantCulture, out ushort port) => new IPEndPoint(address, port),
            _ => throw new InvalidDataException("the header of version 1 is malformed"),
        };

    /// <summary>The fixed part precedes the two addresses, the two ports and optional fields. The client is the first of each pair.</summary>
    private static ProxyHeader? ParseBinary(ReadOnlySpan<byte> start, long available)
    {
        int length = FixedBytes + BinaryPrimitives.ReadUInt16BigEndian(start[14..]);
        int addressBytes = (Command: start[12], Family: start[13]) switch
        {
            (ProxyCommand, TcpOverV4) when length >= FixedBytes + 12 => 4,
            (ProxyCommand, TcpOverV6) when length >= FixedBytes + 36 => 16,
            (LocalCommand, _) or (ProxyCommand, not (TcpOverV4 or TcpOverV6)) => 0,
            _ => throw new InvalidDataException("the header of version 2 is malformed"),
        };
        if (available < length)
        {
            return null;
        }

        if (addressBytes == 0)
        {
            return new ProxyHeader(length, null);
        }

        int port = BinaryPrimitives.ReadUInt16BigEndian(start[(FixedBytes + (2 * addressBytes))..]);
        return new ProxyHeader(length, new IPEndPoint(new IPAddress(start.Slice(FixedBytes, addressBytes)), port));
    }
}
