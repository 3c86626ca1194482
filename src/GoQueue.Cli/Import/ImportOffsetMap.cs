namespace GoQueue.Cli.Import;

/// <summary>A range of messages whose offsets are consecutive in both the source and the target.</summary>
/// <param name="Source">The first source offset.</param>
/// <param name="Target">The first target offset.</param>
internal readonly record struct CopyRun(long Source, long Target, long Count);

/// <summary>Maps source offsets to target offsets for one partition.</summary>
internal sealed class ImportOffsetMap
{
    private readonly List<CopyRun> runs = [];

    /// <summary>The first offset of the original that is not copied yet; 0 before the first.</summary>
    public long Next { get; private set; }

    public long Count => runs.Sum(static run => run.Count);

    public void Add(IEnumerable<CopyRun> copied, long next)
    {
        foreach (CopyRun run in copied)
        {
            if (runs.Count > 0 && runs[^1] is var last && last.Source + last.Count == run.Source && last.Target + last.Count == run.Target)
            {
                runs[^1] = last with { Count = last.Count + run.Count };
            }
            else
            {
                runs.Add(run);
            }
        }

        Next = Math.Max(Next, next);
    }

    /// <summary>Returns the target offset of the first copied message at or after a source offset.</summary>
    public long TargetOffsetOf(long source)
    {
        int low = 0;
        for (int high = runs.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = runs[middle].Source + runs[middle].Count > source ? (low, middle) : (middle + 1, high);
        }

        return low < runs.Count ? runs[low].Target + Math.Max(0, source - runs[low].Source)
            : runs.Count > 0 ? runs[^1].Target + runs[^1].Count
            : 0;
    }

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
}
