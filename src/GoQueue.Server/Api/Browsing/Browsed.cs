using GoQueue.Core;

namespace GoQueue.Server.Api.Browsing;

/// <summary>What one look into a topic has found.</summary>
/// <param name="Page">In order of time.</param>
/// <param name="Searched">Offsets that were looked at.</param>
/// <param name="Left">Offsets that are left to look at.</param>
/// <param name="Cursor">Goes on where this ends; null when everything was looked at.</param>
/// <param name="Unread">Partitions that could not be read, and why.</param>
internal sealed record Browsed(IReadOnlyList<FoundMessage> Page, long Searched, long Left, string? Cursor, IReadOnlyList<(PartitionIndex Partition, Error Why)> Unread);
