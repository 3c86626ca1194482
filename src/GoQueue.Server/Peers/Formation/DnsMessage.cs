using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;

namespace GoQueue.Server.Peers.Formation;

/// <summary>DNS record types, with their protocol numbers.</summary>
internal enum DnsType : ushort
{
    Address = 1,
    AddressV6 = 28,
    Service = 33,
}

/// <summary>The records of a DNS response, in order.</summary>
internal sealed record DnsResponse(IReadOnlyList<IPAddress> Addresses, IReadOnlyList<ServiceRecord> Services);

/// <summary>The subset of the DNS message format (RFC 1035, RFC 2782, RFC 3596) needed for A, AAAA and SRV queries.</summary>
internal static class DnsMessage
{
    /// <summary>The advertised EDNS datagram size. If a longer response is truncated, the records that fit are used.</summary>
    public const int MaxBytes = 4096;

    private const int HeaderBytes = 12;
    private const ushort TypeOptions = 41;
    private const ushort ClassInternet = 1;
    private const int MaxJumps = 64;

    /// <summary>Encodes a query. Returns null for an invalid DNS name.</summary>
    public static byte[]? EncodeQuery(ushort id, string name, DnsType type)
    {
        List<byte> message = [(byte)(id >> 8), (byte)id, 0x01, 0x00, 0, 1, 0, 0, 0, 0, 0, 1];
        foreach (string label in name.Split('.'))
        {
            if (label.Length is 0 or > 63 || !Ascii.IsValid(label))
            {
                return null;
            }

            message.Add((byte)label.Length);
            message.AddRange(Encoding.ASCII.GetBytes(label));
        }

        message.AddRange([0, 0, (byte)type, 0, (byte)ClassInternet]);
        message.AddRange([0, 0, (byte)TypeOptions, MaxBytes >> 8, MaxBytes & 0xFF, 0, 0, 0, 0, 0, 0]);
        return message.Count <= HeaderBytes + 255 + 16 ? [.. message] : null;
    }

    /// <summary>Parses a response. Returns false if it does not match the query. Never throws for any input.</summary>
    public static bool TryRead(ReadOnlySpan<byte> message, ushort id, string name, [NotNullWhen(true)] out DnsResponse? response)
    {
        response = null;
        List<IPAddress> addresses = [];
        List<ServiceRecord> services = [];
        if (
            message.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt16BigEndian(message) != id
            || (message[2] & 0x80) == 0
            || BinaryPrimitives.ReadUInt16BigEndian(message[4..]) != 1
        )
        {
            return false;
        }

        int at = HeaderBytes;
        if (
            !TryReadName(message, ref at, out string? asked)
            || !string.Equals(asked, name, StringComparison.OrdinalIgnoreCase)
            || message.Length < at + 4
        )
        {
            return false;
        }

        at += 4;
        // An error code is treated as "no such name".
        int responses = (message[3] & 0x0F) == 0 ? BinaryPrimitives.ReadUInt16BigEndian(message[6..]) : 0;
        for (int i = 0; i < responses; i++)
        {
            if (!TryReadName(message, ref at, out _) || message.Length < at + 10)
            {
                break;
            }

            DnsType type = (DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[at..]);
            int length = BinaryPrimitives.ReadUInt16BigEndian(message[(at + 8)..]);
            int data = at + 10;
            at = data + length;
            int target = data + 6;
            if (at > message.Length)
            {
                break;
            }

            // Ignore priority and weight, because every target is a node.
            if (type == DnsType.Service && length > 6 && TryReadName(message, ref target, out string? host) && host.Length > 0)
            {
                services.Add(new ServiceRecord(host, BinaryPrimitives.ReadUInt16BigEndian(message[(data + 4)..])));
            }
            else if ((type == DnsType.Address && length == 4) || (type == DnsType.AddressV6 && length == 16))
            {
                addresses.Add(new IPAddress(message.Slice(data, length))); // CNAME records precede the addresses and need not be followed
            }
        }

        response = new DnsResponse(addresses, services);
        return true;
    }

    /// <summary>Reads a possibly compressed name. The number of jumps is limited, because pointers can form a cycle.</summary>
    private static bool TryReadName(ReadOnlySpan<byte> message, ref int at, [NotNullWhen(true)] out string? name)
    {
        name = null;
        StringBuilder text = new();
        int place = at;
        bool hasJumped = false;
        for (int steps = 0; steps < MaxJumps + 128 && place < message.Length; steps++)
        {
            int length = message[place];
            if (length == 0)
            {
                at = hasJumped ? at : place + 1;
                name = text.ToString();
                return true;
            }

            if (length >= 0xC0)
            {
                if (place + 1 >= message.Length)
                {
                    return false;
                }

                int target = ((length & 0x3F) << 8) | message[place + 1];
                at = hasJumped ? at : place + 2;
                hasJumped = true;
                place = target;
            }
            else
            {
                if (length > 63 || place + 1 + length > message.Length || text.Length + length > 255)
                {
                    return false;
                }

                text.Append(text.Length > 0 ? "." : string.Empty).Append(Encoding.Latin1.GetString(message.Slice(place + 1, length)));
                place += 1 + length;
            }
        }

        return false;
    }
}
