using System.Runtime.InteropServices;

namespace GoQueue.Cli.Import;

/// <summary>A range of messages whose offsets are consecutive in both the source and the target.</summary>
/// <param name="Source">The first source offset.</param>
/// <param name="Target">The first target offset.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct CopyRun(long Source, long Target, long Count);

/// <summary>Maps source offsets to target offsets for one partition.</summary>
/// <param name="file">Takes the older ranges. Without a file, all ranges stay in memory.</param>
internal sealed class ImportOffsetMap(RunFile? file = null)
{
    private readonly List<CopyRun> runs = [];
    private readonly List<CopyRun> lastOfBlocks = [];
    private readonly List<long> blockPositions = [];

    /// <summary>The first offset of the original that is not copied yet; 0 before the first.</summary>
    public long Next { get; private set; }

    public long Count { get; private set; }

    /// <inheritdoc cref="JournalEntry.Commits"/>
    public Dictionary<string, long> Commits { get; } = [];

    public void Add(IEnumerable<CopyRun> copied, long next)
    {
        foreach (CopyRun run in copied)
        {
            Count += run.Count;
            if (runs.Count > 0 && runs[^1] is var last && last.Source + last.Count == run.Source && last.Target + last.Count == run.Target)
            {
                runs[^1] = last with { Count = last.Count + run.Count };
            }
            else
            {
                SpillIfFull();
                runs.Add(run);
            }
        }

        Next = Math.Max(Next, next);
    }

    /// <summary>Returns the target offset of the first copied message at or after a source offset.</summary>
    public long TargetOffsetOf(long source) =>
        FirstEndingAfter(source, inTarget: false) is { } run ? run.Target + Math.Max(0, source - run.Source)
        : runs.Count > 0 ? runs[^1].Target + runs[^1].Count
        : 0;

    /// <summary>Returns the target offset of a source message, or null if the message was not copied.</summary>
    public long? CopyOf(long source) =>
        FirstEndingAfter(source, inTarget: false) is { } run && run.Source <= source ? run.Target + source - run.Source : null;

    public bool IsCopy(long target) => FirstEndingAfter(target, inTarget: true)?.Target <= target;

    /// <summary>Merges offset pairs into consecutive ranges.</summary>
    public static List<CopyRun> RunsOf(IEnumerable<(long Source, long Target)> copied)
    {
        List<CopyRun> runs = [];
        foreach ((long source, long target) in copied)
        {
            if (runs.Count > 0 && runs[^1] is var last && last.Source + last.Count == source && last.Target + last.Count == target)
            {
                runs[^1] = last with { Count = last.Count + 1 };
            }
            else
            {
                runs.Add(new CopyRun(source, target, 1));
            }
        }

        return runs;
    }

    private void SpillIfFull()
    {
        if (file is not null && runs.Count == RunFile.BlockLength)
        {
            blockPositions.Add(file.Append(CollectionsMarshal.AsSpan(runs)));
            lastOfBlocks.Add(runs[^1]);
            runs.Clear();
        }
    }

    private CopyRun? FirstEndingAfter(long offset, bool inTarget)
    {
        int block = Search(CollectionsMarshal.AsSpan(lastOfBlocks));
        ReadOnlySpan<CopyRun> candidates =
            block < blockPositions.Count ? file!.Read(blockPositions[block]) : CollectionsMarshal.AsSpan(runs);
        int index = Search(candidates);
        return index < candidates.Length ? candidates[index] : null;

        int Search(ReadOnlySpan<CopyRun> sorted)
        {
            int low = 0;
            for (int high = sorted.Length; low < high; )
            {
                int middle = (low + high) / 2;
                CopyRun run = sorted[middle];
                (low, high) = (inTarget ? run.Target : run.Source) + run.Count > offset ? (low, middle) : (middle + 1, high);
            }

            return low;
        }
    }
}
