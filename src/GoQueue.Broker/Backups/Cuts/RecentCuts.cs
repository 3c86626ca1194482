using System.Globalization;
using GoQueue.Core.Peers;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Finds the newest backups of a generation without listing the older keys, among which a versioned bucket has a delete marker for each
/// expired backup. A bookmark is only a hint. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class RecentCuts(BackupStore store, Generation generation, CancellationToken cancellationToken)
{
    /// <summary>The number of backups between two bookmarks.</summary>
    private const long Stride = 256;

    /// <summary>A store looks ahead for the key after the listed one, so that key must exist too.</summary>
    private const int KeptBookmarks = 3;

    private static readonly byte[] Content = "\n"u8.ToArray();

    private string Prefix => $"bookmarks/{generation}/";

    /// <summary>Returns the last backups, oldest first. They include the known one, or else the newest complete one.</summary>
    /// <param name="known">A backup that an earlier call has returned, or null.</param>
    public async Task<CutName[]> ListAsync(CutName? known)
    {
        bool isKnown = known?.Generation == generation;
        long first = isKnown ? known!.Number : await ReadBookmarkAsync();
        CutName[] cuts = await store.ListCutsAsync(generation, first, cancellationToken);
        return first == 0 || Array.Exists(cuts, cut => isKnown || !cut.IsIncomplete)
            ? cuts
            : await store.ListCutsAsync(generation, 0, cancellationToken);
    }

    /// <summary>Writes a bookmark if a stored backup is the first of its stride.</summary>
    public async Task NoteAsync(CutName stored, CutName? previous, byte level)
    {
        long stride = stored.Number / Stride;
        if (level >= FeatureLevel.StoreRecords && stride > (previous?.Generation == generation ? previous.Number / Stride : 0))
        {
            await store.PutAsync(KeyOf(stride), Content, cancellationToken);
            if (stride > KeptBookmarks)
            {
                await store.Objects.DeleteAsync(KeyOf(stride - KeptBookmarks), cancellationToken); // a store may forbid it
            }
        }
    }

    /// <summary>The numbers in the keys decrease, so the newest bookmark is listed first.</summary>
    private string KeyOf(long stride) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{CutName.MaxNumber - (stride * Stride):D12}");

    private async Task<long> ReadBookmarkAsync() =>
        await store.ListPageAsync(Prefix, null, 1, cancellationToken) is [var newest]
        && long.TryParse(newest.Key[Prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? Math.Max(0, CutName.MaxNumber - number)
            : 0;
}
