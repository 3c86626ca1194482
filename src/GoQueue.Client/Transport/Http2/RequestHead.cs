using System.Buffers;
using System.Text;

namespace GoQueue.Client.Transport.Http2;

/// <summary>Encodes the headers of a gRPC request without using the HPACK dynamic table.</summary>
internal static class RequestHead
{
    private const int MethodPost = 3;
    private const int Path = 4;
    private const int SchemeHttp = 6;
    private const int SchemeHttps = 7;
    private const int Authority = 1;
    private const int ContentType = 31;
    private const int UserAgent = 58;
    private const int Authorization = 23;

    /// <summary>The header block.</summary>
    /// <param name="address">The node's address.</param>
    /// <param name="path">The method path, with a leading slash.</param>
    /// <param name="clientId">The user agent.</param>
    /// <param name="authorization">Null for none.</param>
    public static byte[] Write(Uri address, string path, string clientId, string? authorization = null)
    {
        ArrayBufferWriter<byte> block = new(256);
        Number(block, 0x80, 7, MethodPost);
        Number(block, 0x80, 7, address.Scheme == Uri.UriSchemeHttps ? SchemeHttps : SchemeHttp);
        Known(block, Path, path);
        Known(block, Authority, AuthorityOf(address));
        Known(block, ContentType, "application/grpc");
        Known(block, UserAgent, clientId);
        if (authorization is not null)
        {
            Number(block, 0x10, 4, Authorization); // never indexed, including by proxies
            Text(block, authorization);
        }

        if (ForwardingAddress.Matches(address))
        {
            Number(block, 0, 4, 0);
            Text(block, ForwardingAddress.HeaderName);
            Text(block, "true");
        }

        Number(block, 0, 4, 0);
        Text(block, "te");
        Text(block, "trailers");
        return block.WrittenSpan.ToArray();
    }

    private static string AuthorityOf(Uri address)
    {
        string host = address.HostNameType == UriHostNameType.IPv6 ? $"[{address.IdnHost}]" : address.IdnHost;
        return address.IsDefaultPort ? host : $"{host}:{address.Port}";
    }

    private static void Known(ArrayBufferWriter<byte> block, int name, string value)
    {
        Number(block, 0, 4, name);
        Text(block, value);
    }

    private static void Text(ArrayBufferWriter<byte> block, string text)
    {
        Number(block, 0, 7, text.Length);
        Encoding.ASCII.GetBytes(text, block);
    }

    private static void Number(ArrayBufferWriter<byte> block, byte kind, int prefixBits, int value)
    {
        int most = (1 << prefixBits) - 1;
        if (value < most)
        {
            Byte(block, kind | value);
            return;
        }

        Byte(block, kind | most);
        for (value -= most; value >= 0x80; value >>= 7)
        {
            Byte(block, 0x80 | (value & 0x7f));
        }

        Byte(block, value);
    }

    private static void Byte(ArrayBufferWriter<byte> block, int value)
    {
        block.GetSpan(1)[0] = (byte)value;
        block.Advance(1);
    }
}
