namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The backups in a location, newest first.</summary>
/// <param name="Failure">Why the last continuous backup failed; null after a success and for other locations.</param>
public sealed record BackupListing(string Url, IReadOnlyList<ListedBackup> Backups, string? Failure);
