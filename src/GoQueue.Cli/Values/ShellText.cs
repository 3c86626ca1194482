namespace GoQueue.Cli.Values;

/// <summary>Shell quoting for suggested commands.</summary>
internal static class ShellText
{
    /// <summary>Quotes a word if it is empty or contains special characters.</summary>
    public static string Quote(string word) =>
        word.Length > 0
        && word.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-' or '=' or ':' or ',' or '@' or '+')
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
