using System.Text.RegularExpressions;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>A request in one of the protocols.</summary>
internal abstract partial record Request
{
    /// <param name="key">Null: without a credential.</param>
    public abstract Task<Reply> SendAsync(SecureNode node, string? key);

    /// <summary>Replaces each <c>$name</c> by that value of the scene.</summary>
    public static string Expand(string template, Func<string, string> valueOf) =>
        Placeholder().Replace(template, match => valueOf(match.Groups["name"].Value));

    [GeneratedRegex(@"\$(?<name>[a-zA-Z]+)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Placeholder();
}

/// <param name="Error">The error code; null for success.</param>
/// <param name="Text">The whole response.</param>
internal sealed record Reply(string? Error, string Text)
{
    public const string Unauthenticated = "UNAUTHENTICATED";
    public const string Denied = "PERMISSION_DENIED";
}
