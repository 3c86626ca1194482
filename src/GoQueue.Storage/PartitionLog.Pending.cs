using GoQueue.Core;
using GoQueue.Storage.Files;
using GoQueue.Storage.Pending;

namespace GoQueue.Storage;

/// <content>Long-pending partition state, which outlives the segments that it came from
/// (docs/internals/formats/pending-files.md).</content>
public sealed partial class PartitionLog
{
    /// <summary>
    /// Opens the pending files of one state component. Call it once when restoring the state, and dispose the result before closing the
    /// log.
    /// </summary>
    /// <param name="isSearched">
    /// True if the files serve point lookups that mostly miss. They then get a filter that rules out absent keys.
    /// </param>
    public PendingFiles OpenPending(short part, bool isSearched) => new(directory, part, isSearched, options.Memory.Filters);

    /// <summary>The oldest snapshot that a restart or a truncation may load; none when there is none.</summary>
    public Offset OldestState => StateFiles.Oldest(directory);
}
