using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>The TLS settings of each listener; null for a plaintext listener.</summary>
internal sealed record TlsOptions
{
    public ListenerTls? Http { get; init; }

    public ListenerTls? Grpc { get; init; }

    public ListenerTls? Kafka { get; init; }

    public ListenerTls? Sqs { get; init; }

    public ListenerTls? Metrics { get; init; }

    public PeerTls? Peer { get; init; }

    /// <summary>The distinct certificate sources.</summary>
    public IReadOnlyList<CertificateSource> Sources =>
        [
            .. new[] { Http?.Source, Grpc?.Source, Kafka?.Source, Sqs?.Source, Metrics?.Source, Peer?.Source }
                .OfType<CertificateSource>()
                .Distinct(),
        ];
}
