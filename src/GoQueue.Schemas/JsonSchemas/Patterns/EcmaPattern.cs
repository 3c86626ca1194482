using System.Globalization;
using System.Text;

namespace GoQueue.Schemas.JsonSchemas.Patterns;

/// <summary>
/// Translates an ECMA-262 pattern in Unicode mode, which matches code points, to a .NET pattern, which matches UTF-16 units.
/// </summary>
internal sealed class EcmaPattern
{
    /// <summary>Limits the size of the translation, because a property escape expands to hundreds of ranges.</summary>
    private const int MaxPropertyEscapes = 200;

    private const string Word = "[A-Za-z0-9_]";

    private static readonly CodePointSet Digits = CodePointSet.Parse("30-39");
    private static readonly CodePointSet WordCharacters = CodePointSet.Parse("30-39 41-5A 5F 61-7A");
    private static readonly CodePointSet Spaces = CodePointSet.Parse("9-D 20 A0 1680 2000-200A 2028-2029 202F 205F 3000 FEFF");
    private static readonly CodePointSet Dot = CodePointSet.Parse("A D 2028-2029").Complement();

    private readonly string pattern;
    private readonly bool isGeneral;
    private int position;
    private int propertyEscapes;
    private bool hasEmptyClass;

    private EcmaPattern(string pattern, bool isGeneral)
    {
        this.pattern = pattern;
        this.isGeneral = isGeneral;
    }

    private ReadOnlySpan<char> Rest => pattern.AsSpan(position);

    /// <param name="isGeneral">
    /// False returns a smaller pattern that is exact only for text without surrogate pairs, and whose word boundaries are exact only
    /// for ASCII text.
    /// </param>
    /// <exception cref="FormatException">The pattern is malformed or uses the syntax of another dialect.</exception>
    public static string Translate(string pattern, bool isGeneral)
    {
        EcmaPattern reader = new(pattern, isGeneral);
        StringBuilder translation = new();
        while (!reader.Rest.IsEmpty)
        {
            if (translation.Append(reader.ReadToken()).Length > SchemaParser.MaxTextLength)
            {
                throw new FormatException("the pattern is too long");
            }
        }

        return translation.ToString();
    }

    private string ReadToken() =>
        Rest switch
        {
            ['$', ..] => Replace(1, @"\z"),
            ['.', ..] => Replace(1, Dot.ToPattern(isGeneral)),
            ['[', ..] => ReadClass().ToPattern(isGeneral),
            [']', ..] when hasEmptyClass => throw new FormatException("a ']' in a character class must be escaped"),
            ['(', '?', not (':' or '=' or '!' or '<'), ..] => throw new FormatException("the group has an unknown type"),
            ['\\', 'b', ..] when isGeneral => Replace(2, $"(?:(?<={Word})(?!{Word})|(?<!{Word})(?={Word}))"),
            ['\\', 'B', ..] when isGeneral => Replace(2, $@"(?:(?<={Word})(?={Word})|(?<!{Word})(?!{Word}|[\uDC00-\uDFFF]))"),
            ['\\', 'b' or 'B' or 'k' or (>= '1' and <= '9'), ..] => Read(2),
            ['\\' or (>= '\uD800' and <= '\uDBFF'), ..] => ReadAtom().ToPattern(isGeneral),
            _ => Read(1),
        };

    private CodePointSet ReadClass()
    {
        position++;
        bool isNegated = TrySkip("^");
        List<(int First, int Last)> ranges = [];
        while (!TrySkip("]"))
        {
            if (ranges.Count > 0 && Rest.StartsWith("-["))
            {
                throw new FormatException("a '[' after a '-' in a character class must be escaped");
            }

            CodePointSet atom = ReadAtom();
            ranges.AddRange(atom.Ranges);
            if (atom.OnlyMember is { } first && Rest is ['-', not ']', ..])
            {
                position++;
                CodePointSet end = ReadAtom();
                ranges.AddRange(
                    end.OnlyMember is not { } last ? end.Ranges.Append(('-', '-'))
                    : first <= last ? [(first, last)]
                    : throw new FormatException("a character range is in reverse order")
                );
            }
        }

        hasEmptyClass |= ranges.Count == 0;
        return isNegated ? new CodePointSet(ranges).Complement() : new CodePointSet(ranges);
    }

    private CodePointSet ReadAtom()
    {
        if (!TrySkip("\\"))
        {
            return CodePointSet.Of(char.ConvertToUtf32(Read(Rest is [>= '\uD800' and <= '\uDBFF', ..] ? 2 : 1), 0));
        }

        char escape = Read(1)[0];
        CodePointSet? set = escape switch
        {
            'd' or 'D' => Digits,
            'w' or 'W' => WordCharacters,
            's' or 'S' => Spaces,
            'p' or 'P' => ReadProperty(),
            _ => null,
        };
        return set is null ? CodePointSet.Of(ReadEscapedCharacter(escape))
            : char.IsUpper(escape) ? set.Complement()
            : set;
    }

    private int ReadEscapedCharacter(char escape) =>
        escape switch
        {
            'b' => '\b',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            '0' when Rest is not [>= '0' and <= '9', ..] => 0,
            'c' => Read(1)[0] % 32,
            'x' => ParseHex(Read(2)),
            'u' => ReadUnicodeEscape(),
            _ => char.IsAsciiLetterOrDigit(escape) ? throw new FormatException($@"\{escape} is not a known escape") : escape,
        };

    private int ReadUnicodeEscape()
    {
        int value = ParseHex(Rest is ['{', ..] ? ReadBraces() : Read(4));
        if (value is >= 0xD800 and <= 0xDBFF && TrySkip(@"\u") && ParseHex(Read(4)) is >= 0xDC00 and <= 0xDFFF and var low)
        {
            return char.ConvertToUtf32((char)value, (char)low);
        }

        return Rune.IsValid(value) ? value : throw new FormatException($"U+{value:X4} is not a Unicode character");
    }

    private CodePointSet ReadProperty()
    {
        string name = ReadBraces();
        return ++propertyEscapes > MaxPropertyEscapes
            ? throw new FormatException($"the pattern has more than {MaxPropertyEscapes} property escapes")
            : UnicodeProperties.Find(name) ?? throw new FormatException($"the Unicode property '{name}' is not supported");
    }

    private static int ParseHex(string digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int value)
            ? value
            : throw new FormatException($"'{digits}' is not a hexadecimal number");

    private string ReadBraces() =>
        TrySkip("{") && Rest.IndexOf('}') is >= 0 and var end
            ? Read(end + 1)[..^1]
            : throw new FormatException("an escape lacks its braces");

    private string Read(int length) =>
        length <= Rest.Length ? Replace(length, Rest[..length].ToString()) : throw new FormatException("the pattern ends unexpectedly");

    private string Replace(int length, string replacement)
    {
        position += length;
        return replacement;
    }

    private bool TrySkip(string text)
    {
        bool isNext = Rest.StartsWith(text);
        position += isNext ? text.Length : 0;
        return isNext;
    }
}
