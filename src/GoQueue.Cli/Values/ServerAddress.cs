using System.Globalization;

namespace GoQueue.Cli.Values;

/// <summary>
/// The gRPC address of a node: <c>host:port</c>, <c>host</c> (port 9000) or <c>[ipv6]:port</c>, with <c>https://</c> or <c>http://</c>
/// before it or not.
/// </summary>
/// <param name="Scheme">The scheme as typed; if null, the other settings decide.</param>
internal sealed record ServerAddress(string Host, int Port, string? Scheme = null)
{
    public const string Expected = "HOST:PORT of the gRPC listener, for example 127.0.0.1:9000, [::1]:9000 or https://broker.example:9000";

    public const int DefaultPort = 9000;

    public static readonly ServerAddress Default = new("127.0.0.1", DefaultPort);

    public static bool TryParse(string text, out ServerAddress address)
    {
        address = Default;
        text = text.Trim();
        string? scheme = new[] { Uri.UriSchemeHttp, Uri.UriSchemeHttps }.FirstOrDefault(scheme =>
            text.StartsWith(scheme + Uri.SchemeDelimiter, StringComparison.OrdinalIgnoreCase)
        );
        if (scheme is not null)
        {
            text = text[(scheme.Length + Uri.SchemeDelimiter.Length)..].TrimEnd('/');
        }

        string host = text;
        int port = DefaultPort;
        int colon = text.LastIndexOf(':');
        bool bracketed = text.StartsWith('[');
        bool bareIpv6 = !bracketed && text.IndexOf(':') != colon;
        if (colon >= 0 && !bareIpv6 && !text.EndsWith(']'))
        {
            host = text[..colon];
            if (!int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port is < 1 or > 65535)
            {
                return false;
            }
        }

        if (bracketed)
        {
            if (!host.EndsWith(']'))
            {
                return false;
            }

            host = host[1..^1];
        }

        if (Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            return false;
        }

        address = new ServerAddress(host, port, scheme);
        return true;
    }

    /// <summary>Formats the address as <c>host:port</c>, with a scheme only for TLS.</summary>
    public override string ToString()
    {
        string place = Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
        return Scheme == Uri.UriSchemeHttps ? $"{Scheme}{Uri.SchemeDelimiter}{place}" : place;
    }
}
