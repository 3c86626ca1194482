namespace GoQueue.Server.Configuration;

/// <summary>The TLS options. Each listener uses the <c>tls</c> section unless it has its own certificate.</summary>
internal static class TlsCatalog
{
    /// <summary>The value that makes a listener use the certificate of <c>tls</c>.</summary>
    public const string Shared = "shared";

    public const string Optional = "optional";

    public const string Required = "required";

    public static readonly CertificateSection AllListeners = new(
        "tls",
        ClusterTexts.None,
        "Server certificate of the HTTP, gRPC, Kafka, SQS and metrics listeners: PEM with intermediate certificates, or PFX. If set, these "
            + "listeners accept only TLS."
    );

    public static readonly Option<string> ClientAuthority = File(
        "tls.client-ca",
        "CA certificates for verifying client certificates (mTLS). If unset, the node does not request client certificates."
    );

    public static readonly Option<string> ClientCertificates = OptionKinds.Keyword(
        "tls.client-certificates",
        Optional,
        [Optional, Required],
        "With tls.client-ca: whether a client certificate is required. An expired certificate, or one from another CA, is always "
            + "rejected."
    );

    public static readonly CertificateSection Http = Own("http-tls", "HTTP");

    public static readonly CertificateSection Grpc = Own("grpc-tls", "gRPC");

    public static readonly CertificateSection Kafka = Own("kafka-tls", "Kafka");

    public static readonly CertificateSection Sqs = Own("sqs-tls", "SQS");

    public static readonly CertificateSection Metrics = Own("metrics-tls", "metrics");

    public static readonly CertificateSection Peer = new(
        "peer-tls",
        ClusterTexts.None,
        "The node's certificate for the peer port. If set, all connections between nodes use mutual TLS."
    );

    public static readonly Option<string> PeerAuthority = File(
        "peer-tls.ca",
        "The cluster's own CA. Any holder of a certificate from this CA is trusted as a node, so do not use the CA that issues client "
            + "certificates."
    );

    public static IReadOnlyList<Option> All { get; } =
    [
        .. AllListeners.Options,
        ClientAuthority,
        ClientCertificates,
        .. Http.Options,
        .. Grpc.Options,
        .. Kafka.Options,
        .. Sqs.Options,
        .. Metrics.Options,
        .. Peer.Options,
        PeerAuthority,
    ];

    private static CertificateSection Own(string section, string listener) =>
        new(
            section,
            Shared,
            $"Separate certificate for the {listener} listener. {Shared} uses the certificate of the tls section; {ClusterTexts.None} "
                + "disables TLS on this listener."
        );

    private static Option<string> File(string key, string summary, string kind = "PEM file") =>
        OptionKinds.Text(key, ClusterTexts.None, $"none, or the path of a {kind}", static text => text.Length < 4096, summary);

    /// <summary>The file options of one certificate.</summary>
    internal sealed class CertificateSection(string name, string fallback, string summary)
    {
        public string Name => name;

        public Option<string> Certificate { get; } =
            OptionKinds.Text(
                $"{name}.certificate",
                fallback,
                fallback == Shared
                    ? $"{Shared}, {ClusterTexts.None}, or the path of a PEM or PFX file"
                    : $"{ClusterTexts.None}, or the path of a PEM or PFX file",
                static text => text.Length < 4096,
                summary
            );

        public Option<string> Key { get; } =
            File($"{name}.key", "Private key of the certificate. Not needed if the certificate file contains the key.");

        public Option<string> Password { get; } =
            File($"{name}.password-file", "A file whose first line is the password of the key or of the PFX file.", "file");

        public IReadOnlyList<Option> Options => [Certificate, Key, Password];
    }
}
