namespace GoQueue.Core.Peers;

/// <summary>Formats a host and a port as one string that is also valid in a URL (RFC 3986 section 3.2.2).</summary>
public static class HostPort
{
    /// <param name="host">A DNS name or an IP address. An IPv6 address is enclosed in brackets if it has none.</param>
    /// <param name="port">0 to 65535.</param>
    public static string Text(string host, int port) =>
        host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
}
