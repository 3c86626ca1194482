using System.Text.RegularExpressions;

namespace GoQueue.Core;

/// <summary>
/// Keeps the file paths of a server out of the errors that clients receive. Logs and cluster administration show the original error.
/// </summary>
public static partial class ServerPaths
{
    private const string Start = """(?<![^\s'"(])(?!/v1/)(?:file://|[A-Za-z]:)?[/\\]""";
    private const string Word = """[^\s'"]*""";

    /// <summary>
    /// Replaces the absolute paths in a failure of the server. A lower code blames the request, and can quote a URL path or JSON pointer.
    /// </summary>
    public static Error WithoutPaths(this Error error) =>
        error is { Code: >= ErrorCode.Overloaded, Detail: { } text }
            ? error with
            {
                Detail = AbsolutePath().Replace(text, "[path]"),
            }
            : error;

    /// <summary>A path continues after a space if the next word has a separator too. Final punctuation belongs to the sentence.</summary>
    [GeneratedRegex($@"{Start}{Word}(?: {Word}[/\\]{Word})*(?<![.,:;)])", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex AbsolutePath();
}
