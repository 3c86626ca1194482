using System.Text;

namespace GoQueue.Schemas.JsonSchemas.Patterns;

/// <summary>An immutable set of Unicode code points, stored as sorted, inclusive ranges.</summary>
internal sealed class CodePointSet
{
    public const int MaxCodePoint = 0x10FFFF;

    private readonly List<(int First, int Last)> ranges = [];

    public CodePointSet(params IEnumerable<(int First, int Last)> members)
    {
        foreach ((int first, int last) in members.Where(static range => range.First <= range.Last).Order())
        {
            if (ranges.Count > 0 && first <= ranges[^1].Last + 1)
            {
                ranges[^1] = (ranges[^1].First, Math.Max(last, ranges[^1].Last));
            }
            else
            {
                ranges.Add((first, last));
            }
        }
    }

    public IReadOnlyList<(int First, int Last)> Ranges => ranges;

    /// <summary>The code point of a set that has exactly one; otherwise null.</summary>
    public int? OnlyMember => ranges is [var range] && range.First == range.Last ? range.First : null;

    public static CodePointSet Of(int codePoint) => new((codePoint, codePoint));

    /// <summary>Parses hexadecimal code points and ranges, such as <c>30-39 5F</c>.</summary>
    public static CodePointSet Parse(string text) =>
        new(
            text.Split(' ')
                .Select(static range => range.Split('-'))
                .Select(static ends => (Convert.ToInt32(ends[0], 16), Convert.ToInt32(ends[^1], 16)))
        );

    public CodePointSet Complement() =>
        new(
            ranges
                .Select(static range => range.Last + 1)
                .Prepend(0)
                .Zip(ranges.Select(static range => range.First - 1).Append(MaxCodePoint))
        );

    /// <summary>Returns a .NET pattern that matches one member of the set in UTF-16 text.</summary>
    /// <param name="hasSurrogatePairs">False if the text contains no code points above U+FFFF.</param>
    public string ToPattern(bool hasSurrogatePairs)
    {
        string basic = ToClass(Between(0, 0xD7FF).Concat(Between(0xE000, 0xFFFF)));
        if (!hasSurrogatePairs || !Between(0x10000, MaxCodePoint).Any())
        {
            return basic;
        }

        IEnumerable<string> pairs = Between(0x10000, MaxCodePoint)
            .SelectMany(ToSurrogates)
            .GroupBy(static pair => pair.High, static pair => pair.Low)
            .Select(static group => ToClass([group.Key]) + ToClass(group));
        return $"(?:{basic}|{string.Join('|', pairs)})";
    }

    private static IEnumerable<((int, int) High, (int, int) Low)> ToSurrogates((int First, int Last) range)
    {
        (string first, string last) = (char.ConvertFromUtf32(range.First), char.ConvertFromUtf32(range.Last));
        if (first[0] == last[0] || (first[1] == 0xDC00 && last[1] == 0xDFFF))
        {
            yield return ((first[0], last[0]), (first[1], last[1]));
            yield break;
        }

        yield return ((first[0], first[0]), (first[1], 0xDFFF));
        yield return ((last[0], last[0]), (0xDC00, last[1]));
        if (last[0] - first[0] > 1)
        {
            yield return ((first[0] + 1, last[0] - 1), (0xDC00, 0xDFFF));
        }
    }

    private static string ToClass(IEnumerable<(int First, int Last)> units)
    {
        StringBuilder text = new();
        foreach ((int first, int last) in units)
        {
            text.Append(Escape(first)).Append('-').Append(Escape(last));
        }

        return text.Length > 0 ? $"[{text}]" : @"[^\u0000-\uFFFF]";

        static string Escape(int unit) => unit < 0x80 ? $@"\x{unit:X2}" : ((char)unit).ToString();
    }

    private IEnumerable<(int First, int Last)> Between(int first, int last) =>
        ranges
            .Where(range => range.Last >= first && range.First <= last)
            .Select(range => (Math.Max(range.First, first), Math.Min(range.Last, last)));
}
