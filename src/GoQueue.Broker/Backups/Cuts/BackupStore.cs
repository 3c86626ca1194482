using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Reads and writes the backups in one location, with retries and checksums. Throws <see cref="BackupException"/>.</summary>
internal sealed class BackupStore(IObjectStore store, TimeProvider time)
{
    private const int ConcurrentDeletes = 16;

    public IObjectStore Objects => store;

    public string Url => store.Url.TrimEnd('/');

    /// <summary>Whether the cluster's tiered ranges are in this location.</summary>
    public bool IsTieringStore { get; init; }

    /// <summary>Returns the generations, oldest first. Of concurrent claims to one number, the lowest key counts.</summary>
    public async Task<Generation[]> ListGenerationsAsync(CancellationToken cancellationToken) =>
        [
            .. (await ListAsync(Generation.Root, cancellationToken))
                .Select(static one => Generation.FromKey(one.Key))
                .OfType<Generation>()
                .DistinctBy(static one => one.Number),
        ];

    /// <summary>Returns the complete backups, oldest first.</summary>
    public async Task<CutName[]> ListCutsAsync(CancellationToken cancellationToken)
    {
        Generation[] generations = await ListGenerationsAsync(cancellationToken);
        return
        [
            .. (await ListAsync(CutName.Root, cancellationToken))
                .Select(static one => CutName.FromKey(one.Key))
                .OfType<CutName>()
                .Where(cut => !Array.Exists(generations, winner => winner.Number == cut.Generation.Number && winner != cut.Generation)),
        ];
    }

    public async Task<CutName[]> ListCutsAsync(Generation generation, CancellationToken cancellationToken) =>
        [
            .. (await ListAsync($"{CutName.Root}{generation}/", cancellationToken))
                .Select(static one => CutName.FromKey(one.Key))
                .OfType<CutName>(),
        ];

    public async Task<CutManifest> ReadAsync(CutName cut, CancellationToken cancellationToken) =>
        CutManifest
            .Read(await GetAsync(cut.Key, CutManifest.MaxBytes, bytes => Crc32C.Compute(bytes) == cut.Checksum, cancellationToken))
            .OrThrow();

    public Task<byte[]> ReadAsync(Generation generation, BackupPart part, CancellationToken cancellationToken) =>
        GetAsync(part.KeyIn(generation), part.Size, bytes => BackupPart.Of(part.Cut, bytes) == part, cancellationToken);

    /// <summary>Returns a test of whether a part is in the store with its full size.</summary>
    /// <param name="cut">If set, only the parts that this cut uploaded are listed, and all others pass.</param>
    public async Task<Func<BackupPart, bool>> ListPartsAsync(Generation generation, long? cut, CancellationToken cancellationToken)
    {
        string prefix = cut is { } number ? BackupPart.PrefixOf(generation, number) : BackupPart.PrefixOf(generation);
        HashSet<(string, long)> stored = [.. (await ListAsync(prefix, cancellationToken)).Select(static one => (one.Key, one.Size))];
        return part => part.Cut < cut || stored.Contains((part.KeyIn(generation), part.Size));
    }

    public Task<byte[]> GetAsync(string key, int maxBytes, Func<byte[], bool> isIntact, CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(
            async () =>
                await store.GetAsync(key, maxBytes, cancellationToken) switch
                {
                    { Error.Code: ErrorCode.ObjectNotFound } => throw Missing(key),
                    { IsOk: true } read when !isIntact(read.Value) => throw new BackupException(
                        ErrorCode.CorruptLog,
                        $"object {key} in {Url} has a wrong checksum"
                    ),
                    var read => read.OrThrow(),
                },
            time,
            cancellationToken
        );

    public BackupException Missing(string key) => new(ErrorCode.ObjectNotFound, $"object {key} in {Url} is missing or truncated");

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        ChangeAsync(() => store.PutAsync(key, [content], cancellationToken), cancellationToken);

    public Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellationToken) =>
        BackupSteps.ForEachAsync(keys, ConcurrentDeletes, key =>
            ChangeAsync(() => store.DeleteAsync(key, cancellationToken), cancellationToken)
        );

    public async Task<List<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        List<StoredObject> all = [];
        StoredObject[] page;
        do
        {
            string? after = all.Count == 0 ? null : all[^1].Key;
            page = await BackupSteps.RetryAsync(
                async () => (await store.ListAsync(prefix, after, RangeStore.PageSize, cancellationToken)).OrThrow(),
                time,
                cancellationToken
            );
            all.AddRange(page);
        } while (page.Length == RangeStore.PageSize);

        return all;
    }

    private Task<bool> ChangeAsync(Func<ValueTask<Error?>> change, CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(async () => await change() is { } error ? throw new BackupException(error) : true, time, cancellationToken);
}
