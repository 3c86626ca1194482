using System.Text;

namespace GoQueue.Client.Transport.Http2;

/// <summary>Decodes HPACK headers (RFC 7541). The client advertises a dynamic table size of zero, so each block is independent.</summary>
internal ref struct HeaderBlock(ReadOnlySpan<byte> block)
{
    private ReadOnlySpan<byte> rest = block;

    /// <summary>All headers, in order.</summary>
    /// <exception cref="Http2Violation">The block is malformed or refers to the dynamic table.</exception>
    public static List<(string Name, string Value)> Read(ReadOnlySpan<byte> block)
    {
        List<(string Name, string Value)> headers = [];
        HeaderBlock reader = new(block);
        while (!reader.rest.IsEmpty)
        {
            byte first = reader.rest[0];
            if (first >= 0x80)
            {
                headers.Add(Known(reader.Number(7)));
            }
            else if ((first & 0xe0) == 0x20)
            {
                int size = reader.Number(5);
                Require(
                    size == 0 && headers.Count == 0,
                    $"a dynamic table size update of {size} bytes follows {headers.Count} headers; it must be 0 and come first"
                );
            }
            else
            {
                int name = reader.Number((first & 0xc0) == 0x40 ? 6 : 4); // with or without indexing; there is no dynamic table
                headers.Add((name == 0 ? reader.Text() : Known(name).Name, reader.Text()));
            }
        }

        return headers;
    }

    private static (string Name, string Value) Known(int index)
    {
        Require(
            index > 0 && index <= StaticHeaders.All.Length,
            $"header index {index} is outside the table of {StaticHeaders.All.Length} entries"
        );
        return StaticHeaders.All[index - 1];
    }

    private int Number(int prefixBits)
    {
        int most = (1 << prefixBits) - 1;
        int value = Byte() & most;
        if (value < most)
        {
            return value;
        }

        for (int shift = 0; shift <= 21; shift += 7)
        {
            byte next = Byte();
            value += (next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw Malformed("an integer has more than 28 bits");
    }

    private string Text()
    {
        Require(!rest.IsEmpty, "the block is truncated");
        bool isCoded = rest[0] >= 0x80;
        int length = Number(7);
        Require(length <= rest.Length, $"a string has a length of {length} bytes, but only {rest.Length} remain");
        ReadOnlySpan<byte> text = rest[..length];
        rest = rest[length..];
        return isCoded
            ? HuffmanCode.Decode(text) ?? throw Malformed("a string has invalid Huffman encoding")
            : Encoding.Latin1.GetString(text);
    }

    private byte Byte()
    {
        Require(!rest.IsEmpty, "the block is truncated");
        byte next = rest[0];
        rest = rest[1..];
        return next;
    }

    private static void Require(bool isSo, string problem)
    {
        if (!isSo)
        {
            throw Malformed(problem);
        }
    }

    private static Http2Violation Malformed(string problem) => new(Http2Error.Compression, $"headers cannot be read: {problem}");
}
