using System.Diagnostics;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Chooses the files of a node that a fault damages.</summary>
internal static class NodeDamage
{
    private const int MaxFiles = 2;
    private static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Damages one file of each of up to two kinds. Returns a description.</summary>
    /// <exception cref="NoFaultTargetException">No file changed.</exception>
    public static async Task<string> ApplyAsync(
        TestBed bed,
        Node node,
        CorruptionMethod method,
        Random random,
        CancellationToken cancellationToken
    )
    {
        List<string> unchanged = [];
        long began = Stopwatch.GetTimestamp();
        do
        {
            CorruptionTarget[] kinds = Enum.GetValues<CorruptionTarget>();
            random.Shuffle(kinds);
            string[] damaged = [.. kinds.Select(DamageOne).OfType<string>().Take(MaxFiles)];
            if (damaged.Length > 0)
            {
                bed.Damaged(node.Id);
                return $"{node.Id}: {string.Join(", ", damaged)}";
            }

            await Task.Delay(PollInterval, cancellationToken);
        } while (Stopwatch.GetElapsedTime(began) < FileTimeout);

        throw new NoFaultTargetException($"no file of {node.Id} could be changed this way ({string.Join(", ", unchanged.Distinct())})");

        string? DamageOne(CorruptionTarget kind)
        {
            string[] files = [.. DataFiles.Of(node.Data, kind).Where(DataFiles.IsUsed)];
            random.Shuffle(files);
            foreach (string file in files)
            {
                FileChange change = FileCorruption.Corrupt(file, node.Data, method, random);
                string description = $"{Path.GetRelativePath(node.Data, file)} ({change.Words})";
                if (change.IsChanged)
                {
                    return description;
                }

                unchanged.Add(description);
            }

            return null;
        }
    }
}
