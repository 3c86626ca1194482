using System.Globalization;

namespace GoQueue.Server.Configuration;

/// <summary>A set of host names and <c>*.suffix</c> patterns. Case and a trailing dot are ignored. Lookups do not allocate.</summary>
internal sealed class HostNames
{
    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> exact;
    private readonly string[] suffixes;

    public HostNames(IEnumerable<string> names)
    {
        string[] all = [.. names.Select(static name => name.TrimEnd('.'))];
        exact = all.Where(static name => !name.StartsWith('*'))
            .ToHashSet(StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        suffixes = [.. all.Where(static name => name.StartsWith('*')).Select(static name => name[1..])];
    }

    /// <summary>Parses the value of <c>http.allowed-hosts</c>. A port after a name is ignored.</summary>
    public static bool TryParse(string text, out string[] names)
    {
        string[] entries = (ClusterTexts.TextOrNone(text) ?? string.Empty).Split(
            ',',
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
        );
        names = [.. entries.Select(Normalize).OfType<string>()];
        return names.Length == entries.Length;
    }

    /// <summary>The host of <c>host</c>, <c>host:port</c> or <c>[IPv6]:port</c>, without brackets and without a trailing dot.</summary>
    public static ReadOnlySpan<char> HostOf(ReadOnlySpan<char> authority)
    {
        if (authority.StartsWith('[') && authority.IndexOf(']') is > 0 and int end)
        {
            return authority[1..end];
        }

        int colon = authority.IndexOf(':');
        return (colon >= 0 && colon == authority.LastIndexOf(':') ? authority[..colon] : authority).TrimEnd('.');
    }

    /// <summary>Whether the name itself is listed; patterns do not count.</summary>
    public bool Lists(ReadOnlySpan<char> host) => exact.Contains(host);

    public bool Matches(ReadOnlySpan<char> host)
    {
        foreach (string suffix in suffixes)
        {
            if (host.EndsWith(suffix, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return Lists(host);
    }

    /// <summary>The entry as clients send it, an international name in Punycode; null if it is not a host name.</summary>
    private static string? Normalize(string entry)
    {
        if (entry == "*")
        {
            return entry;
        }

        string wildcard = entry.StartsWith("*.", StringComparison.Ordinal) ? "*." : string.Empty;
        string host = HostOf(entry.AsSpan(wildcard.Length)).ToString();
        if (entry.Contains('/') || Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            return null;
        }

        try
        {
            return wildcard + (host.All(char.IsAscii) ? host : new IdnMapping().GetAscii(host));
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
