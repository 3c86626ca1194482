using GoQueue.Core;

namespace GoQueue.Server.Api.Browsing;

/// <summary>One page of search results.</summary>
/// <param name="Page">The messages, in timestamp order.</param>
/// <param name="Searched">The number of offsets scanned.</param>
/// <param name="Left">The number of offsets left to scan.</param>
/// <param name="Cursor">The cursor of the next page; null when the scan is complete.</param>
/// <param name="Unread">Partitions that could not be read, and why.</param>
internal sealed record BrowseResult(
    IReadOnlyList<FoundMessage> Page,
    long Searched,
    long Left,
    string? Cursor,
    IReadOnlyList<(PartitionIndex Partition, Error Why)> Unread
);
