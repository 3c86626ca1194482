using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Jobs;

/// <summary>
/// Merges the dead jobs of several partitions, newest first. The times in a partition need not rise, so the page token has the offset at
/// which each started partition continues.
/// </summary>
internal static class NewestDeadPages
{
    private static readonly Offset Top = new(long.MaxValue / 4);

    /// <summary>Returns the offset below which each partition continues, or null if the token belongs to another list.</summary>
    public static Offset[]? StartsOf(string? token, int partitions)
    {
        Offset[] starts = [.. Enumerable.Repeat(Top, partitions)];
        string[] parts = token?.Split('.') ?? [];
        if (token is not null && parts[0] != PrefixOf(partitions))
        {
            return null;
        }

        foreach (string part in parts.Skip(1))
        {
            if (
                part.Split('-') is not [var first, var second]
                || Parse(first) is not { } index
                || index >= partitions
                || Parse(second) is not { } offset
            )
            {
                return null;
            }

            starts[index] = new Offset(offset);
        }

        return starts;

        static long? Parse(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
    }

    /// <summary>A page ends where a partition's response does, because that partition may have the next job.</summary>
    public static JobPage Merge(int maxJobs, Offset[] starts, (Job[] Jobs, JobPosition? Next)[] responses)
    {
        Queue<Job>[] left = Array.ConvertAll(responses, static one => new Queue<Job>(one.Jobs));
        List<Job> jobs = [];
        for (long bytes = 0; ; bytes += JobPageBuilder.SizeOf(jobs[^1]))
        {
            int[] paused = [.. Enumerable.Range(0, left.Length).Where(i => left[i].Count == 0 && responses[i].Next is not null)];
            int[] open = [.. Enumerable.Range(0, left.Length).Where(i => left[i].Count > 0)];
            if (paused.Length + open.Length == 0)
            {
                return new JobPage(jobs, null);
            }

            if (paused.Length > 0 || jobs.Count == maxJobs || bytes >= JobPageBuilder.MaxBytes)
            {
                Array.ForEach(paused, i => starts[i] = responses[i].Next!.Value.Offset);
                IEnumerable<string> parts = starts
                    .Index()
                    .Where(static one => one.Item != Top)
                    .Select(static one => FormattableString.Invariant($".{one.Index}-{one.Item.Value}"));
                return new JobPage(jobs, PrefixOf(starts.Length) + string.Concat(parts));
            }

            int newest = open.MaxBy(i => left[i].Peek().EndedAt.Value);
            jobs.Add(left[newest].Dequeue());
            starts[newest] = jobs[^1].DeadLetter!.Value.Offset;
        }
    }

    private static string PrefixOf(int partitions) => FormattableString.Invariant($"dead{partitions}");
}
