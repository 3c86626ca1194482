using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Files;

/// <summary>
/// Stores partition state snapshots, one framed file each, named by the offset up to which the log was applied. Keeps the newest few and
/// the newest committed one, which no truncation removes. Truncation and recovery delete snapshots beyond the log end, because their
/// records no longer exist.
/// </summary>
internal static class StateFiles
{
    /// <param name="committed">
    /// The newest snapshot at or below this offset is always kept. It is the only one sure to preserve the state of records that retention
    /// removed.
    /// </param>
    public static void Write(LogFolder directory, Offset at, ReadOnlySpan<byte> state, int keep, Offset committed)
    {
        FramedFile.Replace(directory, SegmentName.Of(at, SegmentName.State), FileKind.State, state);
        List<Offset> all = Find(directory);
        int safe = all.FindLastIndex(found => found <= committed);
        for (int index = 0; index < all.Count - keep; index++)
        {
            if (index != safe)
            {
                directory.Delete(SegmentName.Of(all[index], SegmentName.State));
            }
        }
    }

    /// <summary>Offset of the newest snapshot at or below <paramref name="limit"/>; none when there is none.</summary>
    public static Offset NewestUpTo(LogFolder directory, Offset limit)
    {
        List<Offset> all = Find(directory);
        int index = all.FindLastIndex(found => found <= limit);
        return index < 0 ? Offset.None : all[index];
    }

    /// <summary>Offset of the oldest snapshot; none when there is none.</summary>
    public static Offset Oldest(LogFolder directory) => Find(directory) is [Offset oldest, ..] ? oldest : Offset.None;

    public static bool TryLoad(LogFolder directory, Offset end, out Offset at, out byte[] state)
    {
        List<Offset> all = Find(directory);
        for (int index = all.Count - 1; index >= 0; index--)
        {
            if (
                all[index] <= end
                && FramedFile.TryRead(directory, SegmentName.Of(all[index], SegmentName.State), FileKind.State) is byte[] payload
            )
            {
                at = all[index];
                state = payload;
                return true;
            }
        }

        at = Offset.None;
        state = [];
        return false;
    }

    /// <summary>Deletes the snapshots above the offset. The caller syncs the directory.</summary>
    public static void DeleteAbove(LogFolder directory, Offset end)
    {
        foreach (Offset at in Find(directory))
        {
            if (at > end)
            {
                directory.Delete(SegmentName.Of(at, SegmentName.State));
            }
        }
    }

    private static List<Offset> Find(LogFolder directory)
    {
        List<Offset> found = [];
        foreach (string name in directory.FileNames)
        {
            if (SegmentName.TryParse(name, SegmentName.State, out Offset at))
            {
                found.Add(at);
            }
        }

        return found;
    }
}
