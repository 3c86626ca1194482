using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The complete backups in a location, newest first.</summary>
/// <param name="Failure">Why the last continuous backup failed; null after a success and for other locations.</param>
public sealed record BackupListing(string Url, IReadOnlyList<(string Id, UnixMillis Time)> Backups, string? Failure);
