using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>One bucket with a backup location and any number of tiering prefixes, and the brokers that use it.</summary>
internal sealed class BackupSite : IObjectStore
{
    public const string Tier = "memory://store/tier";
    public const string OneOff = "memory://store/saved/monday";

    public FaultyObjectStore Bucket { get; } = new(TimeProvider.System, 1);

    public string Url => Bucket.Url;

    /// <summary>Runs before each put and each get of a whole object. An error fails the request.</summary>
    public Func<string, Task<Error?>> Intercept { get; set; } = static _ => Task.FromResult<Error?>(null);

    public TestBroker Open(string? tier = "tier", VirtualDisk? disk = null, BackupOptions? options = null) =>
        TestBroker.Open(
            disk,
            store: tier is null ? null : new PrefixedStore(this, tier),
            backup: (options ?? new BackupOptions { Interval = TimeSpan.Zero }) with
            {
                Locations = [new PrefixedStore(this, "saved")],
            }
        );

    public string[] Keys(string prefix) => Array.FindAll(Bucket.Keys(), key => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Runs a job to its end. The clock advances, so that retries proceed.</summary>
    public static async Task<Result<BackupReport>> RunAsync(TestBroker broker, BackupJobKind kind, string url, string backup = "")
    {
        Result<BackupReport> result = new BackupReport();
        await broker.WhileTimePassesAsync(async () =>
        {
            while (result is { IsOk: true, Value.IsFinished: false })
            {
                result = await broker.Api.BackupJobs.RunAsync(
                    new BackupJobRequest(kind, url) { Backup = backup, Job = result.Value.Job },
                    default
                );
            }
        });
        return result;
    }

    public static async Task<BackupReport> BackUpAsync(TestBroker broker, string url = "") =>
        (await RunAsync(broker, BackupJobKind.Create, url)).Require();

    public static async Task<BackupReport> RestoreAsync(TestBroker broker, string url = Tier) =>
        (await RunAsync(broker, BackupJobKind.Restore, url)).Require();

    public async ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken) =>
        await Intercept(key) ?? await Bucket.PutAsync(key, content, cancellationToken);

    public ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken) =>
        Bucket.ReadAsync(key, position, buffer, cancellationToken);

    public async ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        await Intercept(key) is { } error ? error : await Bucket.GetAsync(key, maxBytes, cancellationToken);

    public ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    ) => Bucket.ListAsync(prefix, startAfter, maxKeys, cancellationToken);

    public ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken) => Bucket.DeleteAsync(key, cancellationToken);
}
