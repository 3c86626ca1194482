using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Serves the objects of a backup to a client. A directory with these objects is a backup location. Thread-safe.</summary>
public sealed class BackupDownloads
{
    private const int ChunkBytes = 2 << 20;
    private const int ConcurrentListings = 32;

    private readonly BackupServices services;

    internal BackupDownloads(BackupServices services) => this.services = services;

    /// <summary>Returns the id of a backup and the keys of its objects. The last key is the manifest, which completes the backup.</summary>
    /// <param name="backup">Empty selects the newest.</param>
    public Task<Result<(string Backup, string[] Keys)>> ListAsync(string url, string backup, CancellationToken cancellationToken) =>
        BackupSteps.CatchAsync(async () =>
        {
            BackupStore store = services.Locations.Resolve(url).OrThrow();
            BackupJobRequest request = new(BackupJobKind.Status, url) { Backup = backup };
            CutName name = (await StoredCut.SelectAsync(store, request, cancellationToken))[^1];
            StoredCut cut = await StoredCut.OpenAsync(store, name, cancellationToken);
            PartitionCopy[] tiered = Array.FindAll(cut.Manifest.Partitions, static copy => copy.LastRange is not null);
            string[][] ranges = new string[tiered.Length][];
            await BackupSteps.ForEachAsync(Enumerable.Range(0, tiered.Length), ConcurrentListings, async i =>
                ranges[i] = await ListRangesAsync(store, tiered[i], cancellationToken)
            );
            string[] keys =
            [
                Generation.Root + name.Generation,
                .. cut.Manifest.Parts.Select(cut.KeyOf).Distinct(StringComparer.Ordinal),
                .. ranges.SelectMany(static some => some),
                name.Key,
            ];
            return (name.Id, keys);
        });

    /// <summary>Returns the next chunk of an object; empty at its end.</summary>
    public async Task<Result<ReadOnlyMemory<byte>>> ReadAsync(string url, string key, long position, CancellationToken cancellationToken)
    {
        if (!services.Locations.Resolve(url).TryGet(out BackupStore? store, out Error error))
        {
            return error;
        }

        if (!BackupLocations.IsReserved(key))
        {
            return new Error(ErrorCode.InvalidArgument, "the key does not belong to a backup");
        }

        byte[] chunk = new byte[ChunkBytes];
        Result<int> read = await store.Objects.ReadAsync(key, position, chunk, cancellationToken);
        return read.IsOk ? new ReadOnlyMemory<byte>(chunk, 0, read.Value) : read.Error;
    }

    private static async Task<string[]> ListRangesAsync(BackupStore store, PartitionCopy copy, CancellationToken cancellationToken) =>
        [
            .. (await store.ListAsync(RangeName.PrefixOf(copy.Partition), cancellationToken))
                .Select(static stored => stored.Key)
                .Where(key => RangeName.FromKey(key) is { } range && range.End > copy.Head.LogStart && range.End <= copy.LastRange!.End),
        ];
}
