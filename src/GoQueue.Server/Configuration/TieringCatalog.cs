using GoQueue.ObjectStores;

namespace GoQueue.Server.Configuration;

/// <summary>The options of the object store and of tiered topics.</summary>
internal static class TieringCatalog
{
    private const string None = "none";

    public static readonly Option<string> Url = OptionKinds.Text(
        "tiering.url",
        None,
        "s3://BUCKET/PREFIX, file:///DIRECTORY or none",
        static text => !string.IsNullOrWhiteSpace(text),
        "The object store for tiered topics and continuous backup. All nodes of a cluster need the same store, and each cluster needs "
            + "its own prefix."
    );

    public static readonly Option<string> Endpoint = OptionKinds.Text(
        "tiering.endpoint",
        None,
        "an http or https URL, or none",
        static text => ClusterTexts.IsNone(text) || ObjectStoreFactory.IsEndpoint(text),
        "The address of an S3-compatible server. With none, the node uses Amazon S3."
    );

    public static readonly Option<string> Region = OptionKinds.Text(
        "tiering.region",
        ObjectStoreOptions.DefaultRegion,
        "a region name",
        LocationParameters.IsRegion,
        "The region of the bucket. The node does not detect it."
    );

    public static readonly Option<bool> PathStyle = OptionKinds.Switch(
        "tiering.path-style",
        "Names the bucket in the path of requests to tiering.endpoint. If false, the bucket is part of the host name.",
        fallback: true
    );

    public static readonly Option<string> CredentialsFile = OptionKinds.Text(
        "tiering.credentials-file",
        None,
        "a path or none",
        static text => !string.IsNullOrWhiteSpace(text),
        "A file with the S3 access key, which is reloaded without a restart. With none, the node reads AWS_ACCESS_KEY_ID, "
            + "AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN."
    );

    public static readonly Option<bool> CredentialChain = OptionKinds.Switch(
        "tiering.credential-chain",
        "Uses the default credential chain of the AWS SDK, for IAM roles. Only then can the node contact the instance metadata service."
    );

    public static readonly Option<TimeSpan> RequestTimeout = OptionKinds.Duration(
        "tiering.request-timeout",
        "1m",
        "1s",
        "1h",
        "The deadline of one request to the object store, including retries. It must allow an upload of 16 MiB."
    );

    public static readonly Option<long> CacheBytes = OptionKinds.Bytes(
        "tiering.cache-bytes",
        "128MiB",
        "16MiB",
        "64GiB",
        "Memory for data downloaded from the object store, up to a quarter of the node's memory budget."
    );

    public static readonly Option<long> UploadRate = OptionKinds
        .BytesOrNone(
            "tiering.upload-rate",
            "64KiB",
            "64GiB",
            "Bytes per second that this node may upload. A rate below the publish rate fills the disk."
        )
        .WhileRunning(static (options, value) => options.Broker.Tiering.UploadBytesPerSecond = value);

    public static readonly Option<TimeSpan> Interval = OptionKinds
        .Duration(
            "tiering.interval",
            "10m",
            "1s",
            "1d",
            "How long messages in an active segment wait for their upload. Shorter intervals create more objects."
        )
        .WhileRunning(static (options, value) => options.Broker.Tiering.Interval = value);

    public static readonly Option<TimeSpan> DeleteDelay = OptionKinds
        .Duration(
            "tiering.delete-delay",
            "1h",
            "1s",
            "365d",
            "The minimum time that expired and orphaned objects are kept for reads and backups that use them."
        )
        .WhileRunning(static (options, value) => options.Broker.Tiering.DeleteDelay = value);

    public static readonly Option<TimeSpan> ReadTimeout = OptionKinds
        .Duration(
            "tiering.read-timeout",
            "5s",
            "100ms",
            "1m",
            "How long a fetch waits for the object store before it fails with a retriable error."
        )
        .WhileRunning(static (options, value) => options.Broker.Tiering.ReadTimeout = value);

    public static IReadOnlyList<Option> All { get; } =
    [
        Url,
        Endpoint,
        Region,
        PathStyle,
        CredentialsFile,
        CredentialChain,
        RequestTimeout,
        CacheBytes,
        UploadRate,
        Interval,
        DeleteDelay,
        ReadTimeout,
    ];

    public static ObjectStoreOptions Bind(EffectiveConfiguration values) =>
        new()
        {
            Url = ClusterTexts.TextOrNone(values.Get(Url)),
            Endpoint = ClusterTexts.TextOrNone(values.Get(Endpoint)),
            Region = values.Get(Region).Trim(),
            UsesPathStyle = values.Get(PathStyle),
            CredentialsFile = ClusterTexts.TextOrNone(values.Get(CredentialsFile)),
            UsesCredentialChain = values.Get(CredentialChain),
            Timeout = values.Get(RequestTimeout),
        };

    public static void Check(EffectiveConfiguration values, List<string> problems, bool loadsKey)
    {
        if (Bind(values) is { Url: not null } store && ObjectStoreFactory.Validate(store, loadsKey) is { } error)
        {
            problems.Add($"{Url.Key} ({values.SourceOf(Url)}): {error.Detail}");
        }
    }
}
