using GoQueue.Core;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>An incremental merge of adjacent files. Drops obsolete entries and those that later files removed.</summary>
internal sealed class PendingMerging : IDisposable
{
    private readonly PendingFileWriter writer;
    private readonly IEnumerator<PendingEntry> entries;
    private readonly bool isOldest;

    /// <param name="sources">The files to merge, oldest first.</param>
    /// <param name="isSearched">True if the files serve point lookups.</param>
    /// <param name="isOldest">True if no older file exists, so that tombstones can be dropped.</param>
    public PendingMerging(
        LogFolder directory,
        PendingFileName name,
        IReadOnlyList<PendingFile> sources,
        PendingLimits limits,
        bool isSearched,
        bool isOldest,
        int maxBlockEntries
    )
    {
        Sources = sources;
        this.isOldest = isOldest;
        writer = new PendingFileWriter(directory, name, isSearched ? sources.Sum(static source => source.Count) : 0)
        {
            MaxBlockEntries = maxBlockEntries,
        };
        entries = PendingMerge
            .Of([
                .. sources
                    .Reverse()
                    .Select(source => source.ReadAfter(PendingKey.Lowest).Where(entry => !limits.IsGone(source.Name.Last, entry.Key))),
            ])
            .GetEnumerator();
    }

    public IReadOnlyList<PendingFile> Sources { get; }

    /// <summary>Copies about the given number of bytes. Returns the merged file when done, or else null.</summary>
    public PendingFile? Work(long budgetBytes)
    {
        while (entries.MoveNext())
        {
            PendingEntry entry = entries.Current;
            if (!entry.IsRemoved || !isOldest)
            {
                writer.Add(entry);
            }

            budgetBytes -= 20 + (entry.Value?.Length ?? 0);
            if (budgetBytes <= 0)
            {
                return null;
            }
        }

        return writer.Finish();
    }

    public void Dispose()
    {
        entries.Dispose();
        writer.Dispose();
    }
}
