namespace GoQueue.Kafka.Shares;

/// <summary>
/// A ShareFetch or ShareAcknowledge request to a partition leader (KIP-932): settles messages, then leases more. Both request types use the
/// same session and increment its epoch.
/// </summary>
/// <param name="Epoch">0 opens a session, -1 ends it.</param>
/// <param name="Fetch">Null when nothing is to be leased.</param>
/// <param name="Partitions">Partitions that join the session or have acknowledgements, in request order and grouped by topic.</param>
/// <param name="Forgotten">Partitions to remove from the session.</param>
internal sealed record ShareRequest(
    string Group,
    string Member,
    int Epoch,
    ShareFetch? Fetch,
    IReadOnlyList<SharedPartition> Partitions,
    IReadOnlyList<(Guid Topic, int Partition)> Forgotten
)
{
    /// <summary>Whether this is a ShareAcknowledge request, which has its own response type.</summary>
    public bool IsAcknowledgement { get; init; }
}

internal sealed partial class ShareFetchRequest
{
    private const int LongestWaitMillis = 5 * 60 * 1000;

    public ShareRequest Normalized =>
        new(
            Group ?? string.Empty,
            MemberId ?? string.Empty,
            Epoch,
            MaxMessages > 0 && MaxBytes > 0
                ? new ShareFetch(TimeSpan.FromMilliseconds(Math.Clamp(WaitMillis, 0, LongestWaitMillis)), MaxBytes, MaxMessages)
                : null,
            [
                .. Topics.SelectMany(static topic =>
                    topic.Partitions.Select(one => new SharedPartition(
                        topic.Id,
                        one.Index,
                        Array.ConvertAll(one.Settled, static batch => new Acknowledgement(batch.First, batch.Last, batch.Kinds))
                    ))
                ),
            ],
            [.. Forgotten.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Id, partition)))]
        );
}

internal sealed partial class ShareAcknowledgeRequest
{
    public ShareRequest Normalized =>
        new(
            Group ?? string.Empty,
            MemberId ?? string.Empty,
            Epoch,
            null,
            [
                .. Topics.SelectMany(static topic =>
                    topic.Partitions.Select(one => new SharedPartition(
                        topic.Id,
                        one.Index,
                        Array.ConvertAll(one.Settled, static batch => new Acknowledgement(batch.First, batch.Last, batch.Kinds))
                    ))
                ),
            ],
            []
        )
        {
            IsAcknowledgement = true,
        };
}

/// <param name="MaxMessages">A strict limit, although clients accept more.</param>
internal sealed record ShareFetch(TimeSpan MaxWait, int MaxBytes, int MaxMessages);

internal sealed record SharedPartition(Guid Topic, int Partition, IReadOnlyList<Acknowledgement> Acknowledged);

/// <param name="Last">The last offset, inclusive.</param>
/// <param name="Kinds">One type for all offsets, or one per offset: 0 gap, 1 accept, 2 release, 3 reject, 4 renew.</param>
internal readonly record struct Acknowledgement(long First, long Last, IReadOnlyList<byte> Kinds)
{
    public bool Renews => Kinds.Contains((byte)4);

    public bool IsValid =>
        First >= 0
        && Last >= First
        && Last < long.MaxValue
        && (Kinds.Count == 1 || Kinds.Count == Last - First + 1)
        && Kinds.All(static kind => kind <= 4);
}
