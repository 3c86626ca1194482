using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Reads and writes the backups in one location, with retries and checksums. Throws <see cref="BackupException"/>.</summary>
internal sealed class BackupStore(IObjectStore store, TimeProvider time)
{
    private const int ConcurrentDeletes = 16;

    private static readonly byte[] RemoteClaim = "remote\n"u8.ToArray();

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

    /// <summary>Returns whether a generation's owner uses another location, so that this one has at most copies of its backups.</summary>
    public async Task<bool> IsRemoteAsync(Generation generation, CancellationToken cancellationToken)
    {
        // The listed size identifies such a claim, so one corrupt read cannot change the result.
        StoredObject[] claim = await ListPageAsync(Generation.Root + generation, null, 1, cancellationToken);
        return claim is [var listed] && listed.Size == RemoteClaim.Length;
    }

    /// <summary>Needs format level 4.</summary>
    public Task ClaimRemoteAsync(Generation generation, CancellationToken cancellationToken) =>
        PutAsync(Generation.Root + generation, RemoteClaim, cancellationToken);

    /// <summary>Returns all backups, oldest first. This is slow in an old store; see <see cref="RecentCuts"/>.</summary>
    public async Task<CutName[]> ListCutsAsync(CancellationToken cancellationToken)
    {
        Generation[] generations = await ListGenerationsAsync(cancellationToken);
        return
        [
            .. (await ListAsync(CutName.Root, cancellationToken))
                .Select(static one => CutName.FromKey(one.Key))
                .OfType<CutName>()
                .Where(cut => cut.Generation.IsWinnerAmong(generations)),
        ];
    }

    /// <summary>Returns a generation's backups from a number on, oldest first.</summary>
    public async Task<CutName[]> ListCutsAsync(Generation generation, long first, CancellationToken cancellationToken) =>
        [
            .. (await ListAsync($"{CutName.Root}{generation}/", first > 0 ? CutName.PrefixOf(generation, first) : null, cancellationToken))
                .Select(static one => CutName.FromKey(one.Key))
                .OfType<CutName>(),
        ];

    public async Task<CutManifest> ReadAsync(CutName cut, CancellationToken cancellationToken) =>
        CutManifest.Read(await GetAsync(cut, cancellationToken)).OrThrow();

    public Task<byte[]> GetAsync(CutName cut, CancellationToken cancellationToken) =>
        GetAsync(cut.Key, CutManifest.MaxBytes, bytes => Crc32C.Compute(bytes) == cut.Checksum, cancellationToken);

    public Task<byte[]> ReadAsync((string Key, int Position) at, BackupPart part, CancellationToken cancellationToken) =>
        CheckAsync(
            at.Key,
            async () =>
            {
                if (at.Key.EndsWith(".pack", StringComparison.Ordinal))
                {
                    byte[] bytes = new byte[part.Size];
                    Result<int> read = await store.ReadAsync(at.Key, at.Position, bytes, cancellationToken);
                    return read.IsOk ? bytes : read.Error;
                }

                return await store.GetAsync(at.Key, part.Size, cancellationToken);
            },
            bytes => BackupPart.Of(part.Cut, bytes) == part,
            cancellationToken
        );

    /// <summary>Downloads a tiered range and verifies all its checksums.</summary>
    public Task<byte[]> ReadAsync(TopicPartition partition, TieredRange range, CancellationToken cancellationToken) =>
        GetAsync(
            range.KeyOf(partition),
            range.DataBytes + range.FooterBytes,
            bytes => RangeStore.IsIntact(partition, range, bytes),
            cancellationToken
        );

    /// <summary>
    /// Returns the bytes of an object, or null and the problem if it is missing or corrupt. A store can return wrong bytes once, so a bad object is read
    /// twice. Throws only if the store is unavailable.
    /// </summary>
    public async Task<(byte[]? Bytes, string Problem)> InspectAsync(
        string key,
        int maxBytes,
        Func<byte[], bool> isIntact,
        CancellationToken cancellationToken
    )
    {
        Result<byte[]> read = default;
        for (int attempt = 0; attempt < 2; attempt++)
        {
            read = await BackupSteps.RetryAsync(
                async () =>
                {
                    Result<byte[]> result = await store.GetAsync(key, maxBytes, cancellationToken);
                    return result.Error.Code is ErrorCode.None or ErrorCode.ObjectNotFound or ErrorCode.CorruptLog
                        ? result
                        : throw new BackupException(result.Error);
                },
                time,
                cancellationToken
            );
            if (read.IsOk && isIntact(read.Value))
            {
                return (read.Value, string.Empty);
            }
        }

        return (null, $"object {key} {(read.Error.Code == ErrorCode.ObjectNotFound ? "is missing" : "has a wrong checksum")}");
    }

    /// <summary>Returns a test of whether a part is in the store with its full size.</summary>
    /// <param name="cut">If set, only the parts that this cut uploaded are listed, and all others pass.</param>
    public async Task<Func<BackupPart, bool>> ListPartsAsync(
        Generation generation,
        CutManifest manifest,
        long? cut,
        CancellationToken cancellationToken
    )
    {
        if (manifest.Parts.All(part => part.Cut < cut))
        {
            return static _ => true;
        }

        string prefix = cut is { } number ? BackupPart.PrefixOf(generation, number) : BackupPart.PrefixOf(generation);
        Dictionary<string, long> sizes = (await ListAsync(prefix, cancellationToken))
            .DistinctBy(static one => one.Key, StringComparer.Ordinal)
            .ToDictionary(static one => one.Key, static one => one.Size, StringComparer.Ordinal);
        return part =>
            part.Cut < cut
            || (manifest.Locate(generation, part) is var at && sizes.GetValueOrDefault(at.Key, -1) >= at.Position + part.Size);
    }

    public Task<byte[]> GetAsync(string key, int maxBytes, Func<byte[], bool> isIntact, CancellationToken cancellationToken) =>
        CheckAsync(key, () => store.GetAsync(key, maxBytes, cancellationToken), isIntact, cancellationToken);

    public BackupException Missing(string key) => new(ErrorCode.ObjectNotFound, $"object {key} in {Url} is missing or truncated");

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        ChangeAsync(() => store.PutAsync(key, [content], cancellationToken), cancellationToken);

    public Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellationToken) =>
        BackupSteps.ForEachAsync(keys, ConcurrentDeletes, key =>
            ChangeAsync(() => store.DeleteAsync(key, cancellationToken), cancellationToken)
        );

    public Task<List<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ListAsync(prefix, null, cancellationToken);

    public async Task<List<StoredObject>> ListAsync(string prefix, string? startAfter, CancellationToken cancellationToken)
    {
        List<StoredObject> all = [];
        StoredObject[] page;
        do
        {
            string? after = all.Count == 0 ? startAfter : all[^1].Key;
            page = await ListPageAsync(prefix, after, RangeStore.PageSize, cancellationToken);
            all.AddRange(page);
        } while (page.Length == RangeStore.PageSize);

        return all;
    }

    public Task<StoredObject[]> ListPageAsync(string prefix, string? after, int maxKeys, CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(
            async () => (await store.ListAsync(prefix, after, maxKeys, cancellationToken)).OrThrow(),
            time,
            cancellationToken
        );

    private Task<byte[]> CheckAsync(
        string key,
        Func<ValueTask<Result<byte[]>>> download,
        Func<byte[], bool> isIntact,
        CancellationToken cancellationToken
    ) =>
        BackupSteps.RetryAsync(
            async () =>
                await download() switch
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

    private Task<bool> ChangeAsync(Func<ValueTask<Error?>> change, CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(async () => await change() is { } error ? throw new BackupException(error) : true, time, cancellationToken);
}
