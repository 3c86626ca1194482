using System.Diagnostics;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Corrupts files of a stopped or running node. A run always uses the same node, so no partition is corrupted on a majority. Afterwards the
/// harness acts as an operator would: it restarts a node whose metadata log has failed, and wipes a node that cannot start or no longer
/// votes.
/// </summary>
internal sealed class CorruptionFault(TestBed bed, Random random, CorruptionMethod method, bool isRunning) : NodeFault(bed, random, 1)
{
    private const int MaxFiles = 2;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The log text of a server that lost its vote file. It only follows until an operator wipes its disk.</summary>
    private const string VotesNoMore = "does not vote in it; remove it from the cluster";

    /// <summary>
    /// The log text of a server whose metadata log was corrupted while running. It leaves the quorum until an operator restarts it.
    /// </summary>
    private const string MetadataStopped = "The metadata log failed and takes no more commands; restart the node";

    private readonly List<string> damaged = [];
    private readonly List<string> unchanged = [];

    private string Data => Victims[0].Node.Data;

    protected override IReadOnlyList<TestNodeResources> Choose() => [Bed.Take(Bed.DamagedNode)];

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        // A recently wiped node has no segments yet.
        await DataFiles.AreThereAsync(Data, CorruptionTarget.Segments, cancellationToken);
        if (!isRunning)
        {
            await Victims[0].Node.KillAsync();
        }

        long began = Stopwatch.GetTimestamp();
        while (!Corrupt() && Stopwatch.GetElapsedTime(began) < FileTimeout)
        {
            await Task.Delay(PollInterval, cancellationToken);
        }

        Target = $"{Victims[0].Node.Id}: {string.Join(", ", damaged)}";
        if (damaged.Count == 0)
        {
            throw new NoFaultTargetException(
                $"no file of {Victims[0].Node.Id} could be changed this way ({string.Join(", ", unchanged.Distinct())})"
            );
        }
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(
            damaged.Count > 0 ? null : $"no file of {Victims[0].Node.Id} was changed ({string.Join(", ", unchanged.Distinct())})"
        );

    protected override Task HealAsync(CancellationToken cancellationToken) => RepairAsync(Bed, Victims[0].Node, cancellationToken);

    /// <summary>Returns whether the node is running but its metadata log has failed.</summary>
    public static bool HasMetadataLogFailed(Node node) => node.IsRunning && node.LoggedSinceLastStart(MetadataStopped);

    /// <summary>
    /// Performs the operator actions that a corrupted node currently needs. Some corruption surfaces only after the fault has ended.
    /// </summary>
    public static async Task RepairAsync(TestBed bed, Node node, CancellationToken cancellationToken)
    {
        if (node.IsRunning && !HasMetadataLogFailed(node))
        {
            return;
        }

        if (node.IsRunning)
        {
            bed.Note($"{node.Id} reports that its metadata log stopped; restarting the node");
            await node.KillAsync();
        }

        int before = node.CountLogged(VotesNoMore);
        Launch(node);
        string? trouble =
            !await node.BecomesReadyAsync(StartTimeout, cancellationToken) ? "did not start with corrupt files"
            : node.CountLogged(VotesNoMore) > before ? "reports that its Raft vote is lost"
            : null;
        if (trouble is not null)
        {
            bed.Note($"{node.Id} {trouble}; replacing its disk with an empty one");
            await WipedDisk.ReplaceAsync(node);
            Launch(node);
        }
    }

    /// <summary>Corrupts one file of each of up to two kinds. Returns whether any file changed.</summary>
    private bool Corrupt()
    {
        CorruptionTarget[] sorts = Enum.GetValues<CorruptionTarget>();
        Random.Shuffle(sorts);
        foreach (CorruptionTarget sort in sorts)
        {
            string[] files = [.. DataFiles.Of(Data, sort).Where(DataFiles.IsUsed)];
            Random.Shuffle(files);
            foreach (string file in files)
            {
                FileChange change = FileCorruption.Corrupt(file, Data, method, Random);
                (change.IsChanged ? damaged : unchanged).Add($"{Path.GetRelativePath(Data, file)} ({change.Words})");
                if (change.IsChanged)
                {
                    Bed.Damaged(Victims[0].Node.Id);
                    break;
                }
            }

            if (damaged.Count == MaxFiles)
            {
                break;
            }
        }

        return damaged.Count > 0;
    }
}
