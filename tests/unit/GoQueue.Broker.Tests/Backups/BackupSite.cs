using System.Collections.Concurrent;
using System.Text;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>One bucket with a backup location and any number of tiering prefixes, and the brokers that use it.</summary>
internal sealed class BackupSite : IObjectStore
{
    public const string Tier = "memory://store/tier";
    public const string OneOff = "memory://store/saved/monday";

    private readonly TaskCompletionSource reconnected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public FaultyObjectStore Bucket { get; } = new(TimeProvider.System, 1);

    public string Url => Bucket.Url;

    /// <summary>Runs before each put and each read. An error fails the request.</summary>
    public Func<string, Task<Error?>> Intercept { get; set; } = static _ => Task.FromResult<Error?>(null);

    /// <summary>Listings below this prefix wait for <see cref="Reconnect"/>, as in a region that drops all packets.</summary>
    public string? Unlisted { get; set; }

    /// <summary>Decides by its prefix whether a listing fails.</summary>
    public Func<string, bool> FailsListing { get; set; } = static _ => false;

    /// <summary>The deleted keys, for each of which a versioned bucket would keep a marker.</summary>
    public ConcurrentDictionary<string, bool> Markers { get; } = new(StringComparer.Ordinal);

    /// <summary>Counts the puts and listings, and the markers that the listings have walked over.</summary>
    public ConcurrentDictionary<string, long> Counts { get; } = new(StringComparer.Ordinal);

    public void Reconnect() => reconnected.SetResult();

    public TestBroker Open(
        string? tier = "tier",
        VirtualDisk? disk = null,
        BackupOptions? options = null,
        DateTimeOffset? now = null,
        long uploadRate = 0,
        bool hasQuorum = false
    ) =>
        TestBroker.Open(
            disk,
            broker =>
                broker with
                {
                    MaintenanceInterval = TimeSpan.FromSeconds(5),
                    Tiering = new() { DeleteDelay = TimeSpan.FromSeconds(10), UploadBytesPerSecond = uploadRate },
                },
            now: now,
            hasQuorum: hasQuorum,
            store: tier is null ? null : new PrefixedStore(this, tier),
            backup: (options ?? new BackupOptions { Interval = TimeSpan.Zero }) with
            {
                Locations = [new PrefixedStore(this, "saved"), new PrefixedStore(this, "tier")],
            }
        );

    public HeartbeatObjects Heartbeats() =>
        new(
            new BackupStore(new PrefixedStore(this, "tier"), TimeProvider.System),
            Generation.FromKey(Assert.Single(Keys("tier/generations/"))["tier/".Length..])!.Value,
            default
        );

    public string[] Keys(string prefix) => Array.FindAll(Bucket.Keys(), key => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Flips a bit in every copy of a text below a prefix, and returns the number of objects that had it.</summary>
    public async Task<int> CorruptAsync(string prefix, string text)
    {
        string[] keys = await FindAsync(prefix, text);
        foreach (string key in keys)
        {
            byte[] bytes = [.. (await Bucket.GetAsync(key, int.MaxValue, default)).Value];
            bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))] ^= 1;
            await Bucket.PutAsync(key, [bytes], default);
        }

        return keys.Length;
    }

    /// <summary>Returns the objects below a prefix that contain a text.</summary>
    public async Task<string[]> FindAsync(string prefix, string text)
    {
        List<string> keys = [];
        foreach (string key in Keys(prefix))
        {
            if (
                await Bucket.GetAsync(key, int.MaxValue, default) is { IsOk: true } read
                && read.Value.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0
            )
            {
                keys.Add(key);
            }
        }

        return [.. keys];
    }

    public static async Task<List<string>> ReadRetainedAsync(TestBroker broker, TopicPartition partition) =>
        await broker.ReadAllAsync(partition, (await broker.OffsetsAsync(partition)).LogStart.Value);

    /// <summary>Runs a job while another broker's clock runs faster than the job's, so that its heartbeats are never late.</summary>
    public static async Task<Result<BackupReport>> RunBesideAsync(TestBroker running, TestBroker broker, BackupJobRequest request)
    {
        Task<Result<BackupReport>> job = RunAsync(broker, request);
        while (!job.IsCompleted)
        {
            await PassAsync(running, TimeSpan.FromSeconds(15));
        }

        return await job;
    }

    /// <summary>Advances the clock in steps, and lets the background loops run in between.</summary>
    public static async Task PassAsync(TestBroker broker, TimeSpan time)
    {
        DateTimeOffset end = broker.Time.GetUtcNow() + time;
        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(time / 20);
                return broker.Time.GetUtcNow() >= end;
            },
            "the time has passed"
        );
    }

    /// <summary>Runs a job to its end. The clock advances, so that retries proceed.</summary>
    public static Task<Result<BackupReport>> RunAsync(TestBroker broker, BackupJobKind kind, string url, string backup = "") =>
        RunAsync(broker, new BackupJobRequest(kind, url) { Backup = backup, TakesOver = kind == BackupJobKind.Restore });

    public static async Task<Result<BackupReport>> RunAsync(TestBroker broker, BackupJobRequest request)
    {
        Result<BackupReport> result = new BackupReport();
        await broker.WhileTimePassesAsync(async () =>
        {
            while (result is { IsOk: true, Value.IsFinished: false })
            {
                result = await broker.Api.BackupJobs.RunAsync(request with { Job = result.Value.Job }, default);
            }
        });
        return result;
    }

    public static async Task<BackupReport> BackUpAsync(TestBroker broker, string url = "") =>
        (await RunAsync(broker, BackupJobKind.Create, url)).Require();

    /// <summary>Takes a backup, and waits until the standby has copied it.</summary>
    public static async Task SyncAsync(TestBroker primary, TestBroker standby)
    {
        primary.Time.Advance(TimeSpan.FromMilliseconds(1));
        UnixMillis time = (await BackUpAsync(primary)).Time;
        await UntilAsync(standby, async () => (await standby.Api.BackupJobs.Monitor.GetStatusAsync(default)).CompleteAt >= time);
    }

    public static Task UntilAsync(TestBroker broker, Func<Task<bool>> condition) =>
        Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(250));
                return condition();
            },
            "the background work is done"
        );

    public static Task UntilAsync(TestBroker broker, Func<bool> condition) => UntilAsync(broker, () => Task.FromResult(condition()));

    public static async Task<BackupReport> RestoreAsync(TestBroker broker, string url = Tier) =>
        (await RunAsync(broker, BackupJobKind.Restore, url)).Require();

    public async ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        Count("requests", 1);
        return await Intercept(key) ?? await Bucket.PutAsync(key, content, cancellationToken);
    }

    public async ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken) =>
        await Intercept(key) is { } error ? error : await Bucket.ReadAsync(key, position, buffer, cancellationToken);

    public async ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        await Intercept(key) is { } error ? error : await Bucket.GetAsync(key, maxBytes, cancellationToken);

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    )
    {
        if (FailsListing(prefix))
        {
            return new Error(ErrorCode.PreconditionFailed, "access denied");
        }

        if (Unlisted is { } lost && prefix.StartsWith(lost, StringComparison.Ordinal))
        {
            await reconnected.Task.WaitAsync(cancellationToken);
        }

        Result<StoredObject[]> page = await Bucket.ListAsync(prefix, startAfter, maxKeys, cancellationToken);
        string? end = page.IsOk && page.Value.Length == maxKeys ? page.Value[^1].Key : null;
        Count("requests", 1);
        Count(
            "markers",
            Markers.Keys.Count(key =>
                key.StartsWith(prefix, StringComparison.Ordinal)
                && string.CompareOrdinal(key, startAfter) > 0
                && (end is null || string.CompareOrdinal(key, end) < 0)
            )
        );
        return page;
    }

    public ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        Markers[key] = true;
        return Bucket.DeleteAsync(key, cancellationToken);
    }

    private void Count(string name, long amount) => Counts.AddOrUpdate(name, amount, (_, sum) => sum + amount);
}
