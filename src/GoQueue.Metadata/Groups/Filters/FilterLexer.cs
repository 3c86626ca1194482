using System.Globalization;
using System.Text;

namespace GoQueue.Metadata.Groups.Filters;

/// <summary>Splits a filter into tokens and records the first problem. After a problem, it reports the end of the input.</summary>
internal sealed class FilterLexer(string text)
{
    private const int MaxExcerpt = 24;

    private int next;

    /// <summary>The source text of the current token; empty at the end.</summary>
    public string Token { get; private set; } = string.Empty;

    public int Position { get; private set; }

    /// <summary>The value of the current token if it is a literal.</summary>
    public FilterNode.Literal? Literal { get; private set; }

    public bool IsName => Literal is null && Token.Length > 0 && IsNamePart(Token[0]);

    public string? Problem { get; private set; }

    public void Advance()
    {
        SkipSpace();
        (Position, Literal) = (next, null);
        char first = Peek(0);
        if (first is '"' or '\'')
        {
            Literal = ReadString(first);
        }
        else if (IsNamePart(first) || (first == '-' && char.IsAsciiDigit(Peek(1))))
        {
            Literal = ReadWord();
        }
        else if (next < text.Length)
        {
            next += (first, Peek(1)) is ('&', '&') or ('|', '|') or ('=' or '!' or '<' or '>', '=') ? 2 : 1;
        }

        (Token, Literal) = Problem is null ? (text[Position..next], Literal) : (string.Empty, null);
    }

    /// <summary>Consumes the current token if it is the given one.</summary>
    public bool Accept(string token)
    {
        bool isThere = Token == token;
        if (isThere)
        {
            Advance();
        }

        return isThere;
    }

    public void Expect(string token)
    {
        if (!Accept(token))
        {
            FailExpecting($"'{token}'");
        }
    }

    public void FailExpecting(string expected)
    {
        string hint = Token.ToUpperInvariant() switch
        {
            "=" => "; use == to compare",
            "&" or "AND" => "; use && for 'and'",
            "|" or "OR" => "; use || for 'or'",
            ['-', ..] => "; write a header name with a hyphen as headers[\"content-type\"]",
            [>= '\u2018' and <= '\u201f'] => "; replace the typographic quotes with straight quotes",
            _ => string.Empty,
        };
        Fail(Position, $"expected {expected}{hint}");
    }

    public void Fail(int position, string reason)
    {
        if (Problem is null)
        {
            string[] lines = text[..position].Split('\n');
            string line = text.Contains('\n', StringComparison.Ordinal) ? $"line {lines.Length}, " : string.Empty;
            string excerpt = string.Concat(
                text[position..].EnumerateRunes().TakeWhile(static rune => !Rune.IsControl(rune)).Take(MaxExcerpt)
            );
            string near = position == text.Length ? "the end" : $"near '{excerpt}'";
            Problem = $"invalid filter at {line}column {lines[^1].EnumerateRunes().Count() + 1} ({near}): {reason}";
        }

        (next, Token, Literal) = (text.Length, string.Empty, null);
    }

    private static bool IsNamePart(char character) => char.IsAsciiLetterOrDigit(character) || character == '_';

    private char Peek(int ahead) => next + ahead < text.Length ? text[next + ahead] : '\0';

    private void SkipSpace()
    {
        for (bool isComment = false; next < text.Length; next++)
        {
            isComment = isComment ? Peek(0) is not ('\n' or '\r') : (Peek(0), Peek(1)) is ('/', '/');
            if (!isComment && !char.IsWhiteSpace(Peek(0)) && Peek(0) != '\ufeff')
            {
                return;
            }
        }
    }

    /// <summary>Returns null for a name.</summary>
    private FilterNode.Literal? ReadWord()
    {
        bool isNumber = Peek(0) == '-' || char.IsAsciiDigit(Peek(0));
        do
        {
            next++;
        } while (IsNamePart(Peek(0)) || (isNumber && Peek(0) == '.'));

        ReadOnlySpan<char> word = text.AsSpan(Position..next);
        long number = 0;
        if (isNumber && !long.TryParse(word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number))
        {
            Fail(Position, "a number must be a decimal 64-bit integer");
        }

        return word switch
        {
            "true" => new(FilterType.Bool, 1),
            "false" => new(FilterType.Bool),
            "null" => new(FilterType.Null),
            _ => isNumber ? new(FilterType.Int, number) : null,
        };
    }

    private FilterNode.Literal? ReadString(char quote)
    {
        StringBuilder value = new();
        next++;
        while (next < text.Length && Peek(0) is not ('\n' or '\r'))
        {
            char character = text[next++];
            if (character == quote)
            {
                return new(FilterType.String, 0, System.Text.Encoding.UTF8.GetBytes(value.ToString()));
            }

            _ = character == '\\' ? value.Append(ReadEscape().ToString()) : value.Append(character);
        }

        Fail(Position, "the string has no closing quote");
        return null;
    }

    private Rune ReadEscape()
    {
        if ("abfnrtv\\?\"'`".IndexOf(Peek(0), StringComparison.Ordinal) is >= 0 and int simple)
        {
            next++;
            return new Rune("\a\b\f\n\r\t\v\\?\"'`"[simple]);
        }

        int digits = Peek(0) switch
        {
            'x' or 'X' => 2,
            'u' => 4,
            'U' => 8,
            _ => 0,
        };
        if (
            next + digits < text.Length
            && char.IsAsciiHexDigit(Peek(digits))
            && uint.TryParse(text.AsSpan(next + 1, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint code)
            && Rune.TryCreate(code, out Rune rune)
        )
        {
            next += digits + 1;
            return rune;
        }

        Fail(next - 1, @"invalid escape sequence; write a backslash as \\");
        return default;
    }
}
