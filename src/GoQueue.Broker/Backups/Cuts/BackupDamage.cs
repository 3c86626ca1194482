using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>A missing or corrupt object of one partition in a backup.</summary>
/// <param name="Offsets">
/// The messages that a tiered range makes unreadable; null for a part, without which the partition cannot be built.
/// </param>
internal sealed record BackupDamage(TopicPartition Partition, string Key, string Problem, OffsetRange? Offsets = null)
{
    public string Describe(CutManifest manifest) =>
        $"{manifest.Describe(Partition)}{(Offsets is { } lost ? $" offsets {lost.First} to {lost.End.Value - 1}" : null)}: {Problem}";
}
