using System.Net;

namespace GoQueue.Server.Configuration;

/// <summary>The options that name the proxies which may report a client's address.</summary>
internal static class ProxyCatalog
{
    private static readonly string[] ListenerNames = ["http", "grpc", "kafka", TrustedProxies.ExternalKafka, "sqs"];

    public static readonly Option<string> Trusted = OptionKinds.Text(
        "proxy.trusted",
        ClusterTexts.None,
        "none, or IP addresses and CIDR blocks separated by commas",
        static text => Entries(text).All(static entry => NetworkOf(entry) is not null),
        "The proxies that may report a client's address, in X-Forwarded-For or with the PROXY protocol. "
            + "The audit log, ACLs and per-address limits then use that address. The node ignores the header from all other hosts."
    );

    public static readonly Option<string> Protocol = OptionKinds.Text(
        "proxy.protocol",
        ClusterTexts.None,
        $"none, or some of {string.Join(", ", ListenerNames)}, separated by commas",
        static text => Entries(text).All(ListenerNames.Contains),
        "The listeners on which the proxies in proxy.trusted must start each connection with a PROXY protocol header (version 1 or 2). "
            + "Other hosts connect without the header."
    );

    public static void Check(EffectiveConfiguration values, List<string> problems)
    {
        if (Bind(values) is { Networks.Count: 0, ProtocolListeners.Count: > 0 })
        {
            problems.Add($"{Protocol.Key} ({values.SourceOf(Protocol)}): requires the addresses of the proxies in {Trusted.Key}");
        }
    }

    public static TrustedProxies Bind(EffectiveConfiguration values) =>
        new([.. Entries(values.Get(Trusted)).Select(NetworkOf).OfType<IPNetwork>()], Entries(values.Get(Protocol)));

    private static string[] Entries(string text) =>
        ClusterTexts.TextOrNone(text)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static IPNetwork? NetworkOf(string entry)
    {
        // The parser also accepts abbreviations, and would read 10.1 as 10.0.0.1.
        bool isV6 = entry.Contains(':');
        string block = entry.Contains('/') ? entry : $"{entry}/{(isV6 ? 128 : 32)}";
        return (isV6 || entry.AsSpan().Count('.') == 3) && IPNetwork.TryParse(block, out IPNetwork network) ? network : null;
    }
}
