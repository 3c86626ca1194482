using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>A topic of a cluster's restore, with its replicas.</summary>
internal sealed record PlannedTopic(SavedTopic Saved, RestorePlan Plan, int EpochGap)
{
    /// <summary>Above every epoch that the original cluster can have used after the cut.</summary>
    public LeaderEpoch Epoch { get; } = new(Saved.Topic.Partitions.Max(static partition => partition.LeaderEpoch.Value) + EpochGap);

    public MetadataImage ToEntry(UnixMillis now) => Saved.ToEntry(Plan.Id, Plan.Partitions, new LeaderEpoch(Epoch.Value + 1), now);
}
