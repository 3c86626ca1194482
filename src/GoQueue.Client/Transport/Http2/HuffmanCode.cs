using System.Text;

namespace GoQueue.Client.Transport.Http2;

/// <summary>The HPACK Huffman code (RFC 7541, 5.2). It is canonical, so the code lengths fully define it.</summary>
internal static class HuffmanCode
{
    private const int EndOfString = 256;
    private const int MaxBits = 30;

    /// <summary>The code length of each symbol, with EOS last (RFC 7541, appendix B).</summary>
    private static readonly byte[] Lengths =
    [
        13,
        23,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        24,
        30,
        28,
        28,
        30,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        30,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        28,
        6,
        10,
        10,
        12,
        13,
        6,
        8,
        11,
        10,
        10,
        8,
        11,
        8,
        6,
        6,
        6,
        5,
        5,
        5,
        6,
        6,
        6,
        6,
        6,
        6,
        6,
        7,
        8,
        15,
        6,
        12,
        10,
        13,
        6,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        7,
        8,
        7,
        8,
        13,
        19,
        13,
        14,
        6,
        15,
        5,
        6,
        5,
        6,
        5,
        6,
        6,
        6,
        5,
        7,
        7,
        6,
        6,
        6,
        5,
        6,
        7,
        6,
        5,
        5,
        6,
        7,
        7,
        7,
        7,
        7,
        15,
        11,
        14,
        13,
        28,
        20,
        22,
        20,
        20,
        22,
        22,
        22,
        23,
        22,
        23,
        23,
        23,
        23,
        23,
        24,
        23,
        24,
        24,
        22,
        23,
        24,
        23,
        23,
        23,
        23,
        21,
        22,
        23,
        22,
        23,
        23,
        24,
        22,
        21,
        20,
        22,
        22,
        23,
        23,
        21,
        23,
        22,
        22,
        24,
        21,
        22,
        23,
        23,
        21,
        21,
        22,
        21,
        23,
        22,
        23,
        23,
        20,
        22,
        22,
        22,
        23,
        22,
        22,
        23,
        26,
        26,
        20,
        19,
        22,
        23,
        22,
        25,
        26,
        26,
        26,
        27,
        27,
        26,
        24,
        25,
        19,
        21,
        26,
        27,
        27,
        26,
        27,
        24,
        21,
        21,
        26,
        26,
        28,
        27,
        27,
        27,
        20,
        24,
        20,
        21,
        22,
        21,
        21,
        23,
        22,
        22,
        25,
        25,
        24,
        24,
        26,
        23,
        26,
        27,
        26,
        26,
        27,
        27,
        27,
        27,
        27,
        28,
        27,
        27,
        27,
        27,
        27,
        26,
        30,
    ];

    /// <summary>Symbols in the order of their codes.</summary>
    private static readonly short[] Symbols =
    [
        .. Enumerable.Range(0, Lengths.Length).OrderBy(symbol => Lengths[symbol]).ThenBy(symbol => symbol).Select(symbol => (short)symbol),
    ];

    private static readonly int[] CodesOfLength =
    [
        .. Enumerable.Range(0, MaxBits + 1).Select(bits => Lengths.Count(length => length == bits)),
    ];

    /// <summary>Decodes a string. Returns null if the encoding is invalid.</summary>
    public static string? Decode(ReadOnlySpan<byte> coded)
    {
        StringBuilder text = new(coded.Length * 8 / 5);
        int code = 0; // of the symbol being read
        int first = 0; // first code of that length
        int before = 0; // symbols with shorter codes
        int bits = 0;
        bool isPadding = true; // all ones so far, which is a prefix of EOS
        foreach (byte next in coded)
        {
            for (int bit = 7; bit >= 0; bit--)
            {
                int value = (next >> bit) & 1;
                isPadding &= value == 1;
                code = (code << 1) | value;
                first <<= 1;
                bits++;
                int count = CodesOfLength[bits];
                if (code - first < count)
                {
                    int symbol = Symbols[before + code - first];
                    if (symbol == EndOfString)
                    {
                        return null;
                    }

                    text.Append((char)symbol);
                    (code, first, before, bits, isPadding) = (0, 0, 0, 0, true);
                }
                else
                {
                    first += count;
                    before += count;
                }
            }
        }

        return bits < 8 && isPadding ? text.ToString() : null;
    }
}
