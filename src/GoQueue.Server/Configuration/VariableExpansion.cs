using System.Text;
using System.Text.RegularExpressions;

namespace GoQueue.Server.Configuration;

/// <summary>
/// Expands <c>${NAME}</c>, <c>${NAME:default}</c>, and the shell's <c>${NAME:-default}</c> and <c>${NAME:?message}</c> in configuration file
/// values. Expansion runs after parsing, so a value cannot inject structure, and the value of a variable is not expanded again. <c>$${</c>
/// is a literal <c>${</c>.
/// </summary>
internal static partial class VariableExpansion
{
    private const int MaxDepth = 8;

    /// <param name="result">The expanded text, or the error.</param>
    public static bool TryExpand(string text, Func<string, string?> variable, out string result)
    {
        try
        {
            int at = 0;
            result = Read(text, ref at, variable, depth: 0);
            return true;
        }
        catch (FormatException error)
        {
            result = error.Message;
            return false;
        }
    }

    /// <summary>Release 0.4.0 and earlier took all text between the colon and the first closing brace as the default.</summary>
    public static string ExpandAsFormerly(string text, Func<string, string?> variable) =>
        FormerReference()
            .Replace(text, match => match.Value == "$${" ? "${" : variable(match.Groups["name"].Value) ?? match.Groups["default"].Value);

    /// <summary>Reads to the end of the text or, in a default, to its closing brace.</summary>
    /// <param name="variable">Null in a default that does not apply.</param>
    private static string Read(string text, ref int at, Func<string, string?>? variable, int depth)
    {
        StringBuilder expanded = new();
        while (at < text.Length && (depth == 0 || text[at] != '}'))
        {
            if (text.AsSpan(at).StartsWith("$${"))
            {
                expanded.Append("${");
                at += 3;
            }
            else if (text.AsSpan(at).StartsWith("${"))
            {
                expanded.Append(ReadReference(text, ref at, variable, depth + 1));
            }
            else
            {
                expanded.Append(text[at++]);
            }
        }

        return expanded.ToString();
    }

    private static string ReadReference(string text, ref int at, Func<string, string?>? variable, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new FormatException($"variables are nested more than {MaxDepth} levels deep");
        }

        int start = at;
        Match head = ReferenceHead().Match(text, at);
        string name = head.Groups["name"].Value;
        string form = head.Groups["form"].Value;
        string? value = variable?.Invoke(name);
        bool isMissing = variable is not null && (form is ":-" or ":?" ? string.IsNullOrEmpty(value) : value is null);
        at += head.Length;
        string word = Read(text, ref at, isMissing ? variable : null, depth);
        if (at++ == text.Length)
        {
            throw new FormatException($"'${{' at position {start} is not closed");
        }

        if (form is ":=" or ":+" || (isMissing && !Name().IsMatch(name)))
        {
            throw new FormatException(
                $"the form {text[start..at]} is not supported; write ${{NAME}}, ${{NAME:-default}} or ${{NAME:?message}}"
            );
        }

        return !isMissing ? value ?? string.Empty
            : form is ":" or ":-" ? word
            : throw new FormatException(
                form == ":?"
                    ? $"variable {name} is empty or not set{(word.Length > 0 ? $": {word}" : string.Empty)}"
                    : $"variable {name} is not set and has no default; write ${{{name}:-default}}"
            );
    }

    [GeneratedRegex(@"\G\$\{(?<name>[^:}]*)(?<form>:[-?=+]?)?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ReferenceHead();

    [GeneratedRegex(@"^[\w.]+$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Name();

    [GeneratedRegex(@"\$\$\{|\$\{(?<name>[^:}]*)(:(?<default>[^}]*))?\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FormerReference();
}
