using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Cluster;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Configuration;

/// <summary>Parses cluster option values: <c>n1=host:port,n2=host:port</c>, <c>name:port</c>, <c>host</c> or <c>host:port</c>.</summary>
internal static class ClusterTexts
{
    /// <summary>The value that means "unset". An empty string means the same.</summary>
    public const string None = "none";

    public static bool IsNone(string text) => text.Trim().ToLowerInvariant() is None or "";

    /// <summary>Parses a list of 1 to 105 distinct nodes (5 voters and 100 learners).</summary>
    public static bool TryPeers(string text, [NotNullWhen(true)] out IReadOnlyList<PeerAddress>? peers)
    {
        peers = null;
        List<PeerAddress> read = [];
        if (IsNone(text))
        {
            peers = read;
            return true;
        }

        foreach (string entry in text.Split(',', StringSplitOptions.TrimEntries))
        {
            int equals = entry.IndexOf('=');
            if (
                equals <= 0
                || ClusterName.Validate(entry[..equals], "node id") is not null
                || !TryEndpoint(entry[(equals + 1)..], needsPort: true, out Endpoint? at)
            )
            {
                return false;
            }

            read.Add(new PeerAddress(new NodeId(entry[..equals]), at.Host, at.Port));
        }

        if (
            read.DistinctBy(peer => peer.Node).Count() != read.Count
            || read.DistinctBy(peer => (peer.Host, peer.Port)).Count() != read.Count
            || read.Count > Genesis.MaxVoters + Genesis.MaxMembers
        )
        {
            return false;
        }

        peers = read;
        return true;
    }

    /// <summary>
    /// Parses a host name or address with an optional port, which defaults to 0. An IPv6 address with a port needs brackets.
    /// </summary>
    public static bool TryEndpoint(string text, bool needsPort, [NotNullWhen(true)] out Endpoint? endpoint)
    {
        endpoint = null;
        string host = text.Trim();
        int port = 0;
        int colon = host.LastIndexOf(':');
        bool isBareV6 = host.Count(c => c == ':') > 1 && !host.StartsWith('[');
        if (colon >= 0 && !isBareV6 && !host.EndsWith(']'))
        {
            if (
                !int.TryParse(host.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
                || port is < 1 or > ushort.MaxValue
            )
            {
                return false;
            }

            host = host[..colon];
        }

        host = host.StartsWith('[') && host.EndsWith(']') ? host[1..^1] : host;
        bool isHost = IPAddress.TryParse(host, out _)
            ? host.Contains(':') || host.Count(c => c == '.') == 3
            : Uri.CheckHostName(host) == UriHostNameType.Dns;
        if (!isHost || host.Length > Endpoint.MaxHostLength || (needsPort && port == 0))
        {
            return false;
        }

        endpoint = new Endpoint(host, port);
        return true;
    }

    /// <summary>Parses an optional endpoint.</summary>
    public static Endpoint? EndpointOrNone(string text, bool needsPort) =>
        !IsNone(text) && TryEndpoint(text, needsPort, out Endpoint? endpoint) ? endpoint : null;

    /// <summary>Parses an IP address and port. Host names are not accepted.</summary>
    public static IPEndPoint? AddressOrNone(string text) =>
        EndpointOrNone(text, needsPort: true) is { } endpoint && IPAddress.TryParse(endpoint.Host, out IPAddress? address)
            ? new IPEndPoint(address, endpoint.Port)
            : null;

    public static string? TextOrNone(string text) => IsNone(text) ? null : text.Trim();
}
