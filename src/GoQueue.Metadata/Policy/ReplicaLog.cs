using GoQueue.Core;

namespace GoQueue.Metadata.Policy;

/// <summary>A replica's description of its log, for <see cref="LogComparison"/>.</summary>
/// <param name="End">The log end offset; None if the log cannot be opened.</param>
/// <param name="Committed">The replica knows that all records below this offset are committed.</param>
/// <param name="DamagedAt">The first offset known to be corrupt or missing; None if there is none.</param>
/// <param name="Epochs">The newest leader epochs with their start offsets, oldest first.</param>
public sealed record ReplicaLog(Offset End, Offset Committed, Offset DamagedAt, IReadOnlyList<(LeaderEpoch Epoch, Offset Start)> Epochs)
{
    public const int MaxEpochs = 16;

    public static readonly ReplicaLog Unusable = new(Offset.None, Offset.Zero, Offset.Zero, []);

    /// <summary>The promised log start offset. Deleting messages moves it without changing the end.</summary>
    public Offset Start { get; init; }

    /// <summary>The offset after the last record that is not known to be corrupt.</summary>
    public Offset ReadableEnd { get; init; } = End;

    /// <summary>Whether the node is in <see cref="Recovery.CleanRestarts.Nodes"/>. The controller sets this property.</summary>
    public bool HasRestartedCleanly { get; init; }

    /// <summary>The newest epoch that the replica has led or has records of.</summary>
    public LeaderEpoch LatestEpoch => Epochs.Count > 0 ? Epochs[^1].Epoch : LeaderEpoch.None;

    /// <summary>Returns true if this log provably has every committed record of the other log.</summary>
    public bool Covers(ReplicaLog other)
    {
        if (other.End <= Committed)
        {
            return true;
        }

        LeaderEpoch last = LeaderEpoch.None;
        foreach ((LeaderEpoch epoch, Offset start) in other.Epochs)
        {
            last = start < other.End ? epoch : last;
        }

        for (int i = 0; i < Epochs.Count; i++)
        {
            if (Epochs[i].Epoch == last)
            {
                return other.End <= (i + 1 < Epochs.Count ? Epochs[i + 1].Start : End);
            }
        }

        return false;
    }
}
