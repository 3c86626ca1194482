using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>An entry of a <see cref="BackupListing"/>.</summary>
/// <param name="IsDamaged">Whether the last verification of the continuous backups found a missing or corrupt object.</param>
public sealed record ListedBackup(string Id, UnixMillis Time, bool IsPinned, bool IsIncomplete, bool IsDamaged);
