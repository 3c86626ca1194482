namespace GoQueue.Core;

/// <summary>
/// Entries of a component that are moved out of memory together. Every replica seals the same entries at the same log record.
/// </summary>
/// <param name="Number">The sequence number of the seal, starting at 1.</param>
/// <param name="Entries">At least one entry, in ascending key order and without duplicates.</param>
public sealed record SealedEntries(long Number, IReadOnlyCollection<PendingEntry> Entries);
