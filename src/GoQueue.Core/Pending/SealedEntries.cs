namespace GoQueue.Core;

/// <summary>Entries of a part that leave the memory together. Every replica seals the same ones at the same record of the log.</summary>
/// <param name="Number">1, 2, 3 ...</param>
/// <param name="Entries">By rising key, none twice, at least one.</param>
public sealed record SealedEntries(long Number, IReadOnlyCollection<PendingEntry> Entries);
