using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.ObjectStores;

namespace GoQueue.Server.Configuration;

/// <summary>The options of backups in object stores.</summary>
internal static class BackupCatalog
{
    public static readonly Option<TimeSpan> Interval = OptionKinds.Duration(
        "backup.interval",
        "1m",
        "0s",
        "1d",
        "The time between continuous backups to tiering.url, capped at tiering.interval. 0 disables them."
    );

    public static readonly Option<string> Topics = OptionKinds.Keyword(
        "backup.topics",
        "auto",
        ["auto", "tiered", "all"],
        "The topics whose messages continuous backups contain. A restore leaves the other topics empty. With auto, they contain all "
            + "topics, unless the cluster took its first backup below format level 3."
    );

    public static readonly Option<string> Retention = OptionKinds.Text(
        "backup.retention",
        BackupRetention.DefaultText,
        $"STEP:PERIOD pairs separated by commas, which keep at most {BackupRetention.MaxBackups} backups",
        static text => BackupRetention.Parse(text) is not null,
        "Which continuous backups are kept. Each pair keeps one backup per step for a period."
    );

    public static readonly Option<TimeSpan> VerifyInterval = OptionKinds.Duration(
        "backup.verify-interval",
        "6h",
        "0s",
        "365d",
        "The time between background checks, which download every object of the continuous backups. 0 disables them."
    );

    public static readonly Option<long> VerifyRate = OptionKinds.Bytes(
        "backup.verify-rate",
        "8MiB",
        "64KiB",
        "64GiB",
        "Bytes per second that the background check may download."
    );

    public static readonly Option<string> Locations = OptionKinds.Text(
        "backup.locations",
        "none",
        "s3:// or file:// URLs separated by commas, or none",
        static text => !string.IsNullOrWhiteSpace(text),
        "The URLs below which administrators may create and restore one-off backups, in addition to the path backups in tiering.url. "
            + "An S3 URL can override the tiering options with the parameters region, endpoint, path-style, credentials-file and "
            + "credential-chain, as in s3://BUCKET/PREFIX?region=eu-west-1."
    );

    public static IReadOnlyList<Option> All { get; } = [Interval, Topics, Retention, VerifyInterval, VerifyRate, Locations];

    public static BackupOptions Bind(EffectiveConfiguration values) =>
        new()
        {
            Interval = values.Get(Interval),
            IncludesAllTopics = values.Get(Topics) == "auto" ? null : values.Get(Topics) == "all",
            Retention = BackupRetention.Parse(values.Get(Retention)) ?? BackupRetention.Default,
            VerifyInterval = values.Get(VerifyInterval),
            VerifyBytesPerSecond = values.Get(VerifyRate),
        };

    public static string[] UrlsOf(EffectiveConfiguration values) =>
        ClusterTexts.TextOrNone(values.Get(Locations))?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        ?? [];

    public static void Check(EffectiveConfiguration values, List<string> problems, bool loadsKey)
    {
        List<ObjectStoreOptions> stores = [TieringCatalog.Bind(values)];
        foreach (string url in UrlsOf(values))
        {
            Result<ObjectStoreOptions> store = LocationParameters.Apply(stores[0], url);
            if (
                (store.IsOk ? ObjectStoreFactory.Validate(store.Value, loadsKey) ?? FindAmbiguity(stores, store.Value) : store.Error) is
                { } error
            )
            {
                problems.Add($"{Locations.Key} ({values.SourceOf(Locations)}): {error.Detail}");
                continue;
            }

            stores.Add(store.Value);
        }
    }

    /// <summary>A command names a location only by its bucket and prefix.</summary>
    private static Error? FindAmbiguity(List<ObjectStoreOptions> others, ObjectStoreOptions store)
    {
        StoreLocation location = StoreLocation.Parse(store.Url).Value;
        return others.Exists(other =>
            other.Endpoint != store.Endpoint && StoreLocation.Parse(other.Url) is { IsOk: true } parsed && parsed.Value == location
        )
            ? new Error(ErrorCode.InvalidConfiguration, $"{location} is configured for two endpoints; use different buckets or prefixes")
            : null;
    }
}
