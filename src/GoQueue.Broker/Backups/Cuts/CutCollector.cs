using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Deletes old continuous backups, and the parts that no remaining backup uses.</summary>
/// <remarks>
/// A cut reuses only parts of a cut with the preceding number. A part that the oldest remaining cuts do not list, and that is not newer
/// than they are, is therefore unused by every later cut, including one that another controller is still writing.
/// </remarks>
internal static class CutCollector
{
    private const int MaxCuts = 60;

    /// <summary>Keeps at least two cuts. Returns false if too few have expired to justify listing all parts.</summary>
    public static async Task<bool> CollectAsync(BackupStore store, CutName newest, TimeSpan retention, CancellationToken cancellationToken)
    {
        Generation generation = newest.Generation;
        CutName[] cuts = await store.ListCutsAsync(generation, cancellationToken);
        UnixMillis expiry = new(newest.Time.Value - (long)retention.TotalMilliseconds);
        long oldest = Math.Clamp(cuts.FirstOrDefault(cut => cut.Time >= expiry, newest).Number, newest.Number - MaxCuts, newest.Number - 1);
        CutName[] kept = Array.FindAll(cuts, cut => cut.Number == oldest);
        if (kept.Length == 0 || cuts.Count(cut => cut.Number < oldest) * 5 < cuts.Length)
        {
            return false;
        }

        HashSet<string> used = new(StringComparer.Ordinal);
        foreach (CutName cut in kept)
        {
            used.UnionWith((await store.ReadAsync(cut, cancellationToken)).Parts.Select(part => part.KeyIn(generation)));
        }

        await DeleteAsync(CutName.Root, kept[0].Key);
        await DeleteAsync(BackupPart.Root, BackupPart.PrefixOf(generation, oldest + 1));
        return true;

        // Earlier generations sort first, so they are deleted too.
        async Task DeleteAsync(string root, string before) =>
            await store.DeleteAsync(
                (await store.ListAsync(root, cancellationToken))
                    .Select(static stored => stored.Key)
                    .Where(key => Generation.FromKey(key) is not null && string.CompareOrdinal(key, before) < 0 && !used.Contains(key)),
                cancellationToken
            );
    }
}
