using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>Which listeners speak TLS, and with what. Null for those that do not.</summary>
internal sealed record TlsOptions
{
    public ListenerTls? Http { get; init; }

    public ListenerTls? Grpc { get; init; }

    public ListenerTls? Kafka { get; init; }

    public ListenerTls? Metrics { get; init; }

    public PeerTls? Peer { get; init; }

    /// <summary>Every certificate once.</summary>
    public IReadOnlyList<CertificateSource> Sources =>
        [.. new[] { Http?.Source, Grpc?.Source, Kafka?.Source, Metrics?.Source, Peer?.Source }.OfType<CertificateSource>().Distinct()];
}
