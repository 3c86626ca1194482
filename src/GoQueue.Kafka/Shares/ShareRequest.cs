namespace GoQueue.Kafka.Shares;

/// <summary>What a consumer of a share group asks of the node that leads its partitions (KIP-932): settle messages, then lease others. Both kinds of requests belong to one session, whose epoch they raise.</summary>
/// <param name="Epoch">0 opens a session, -1 ends it.</param>
/// <param name="Fetch">Null when nothing is to be leased.</param>
/// <param name="Partitions">Those that join the session, and those with something to settle; in the order of the request, topics together.</param>
/// <param name="Forgotten">Those that leave the session.</param>
internal sealed record ShareRequest(string Group, string Member, int Epoch, ShareFetch? Fetch, IReadOnlyList<SharedPartition> Partitions, IReadOnlyList<(Guid Topic, int Partition)> Forgotten)
{
    /// <summary>Of the kind that only settles, which has an answer of its own.</summary>
    public bool IsAcknowledgement { get; init; }
}

internal sealed partial class ShareFetchRequest
{
    private const int LongestWaitMillis = 5 * 60 * 1000;

    public ShareRequest Understood => new(
        Group ?? string.Empty,
        MemberId ?? string.Empty,
        Epoch,
        MaxMessages > 0 && MaxBytes > 0 ? new ShareFetch(TimeSpan.FromMilliseconds(Math.Clamp(WaitMillis, 0, LongestWaitMillis)), MaxBytes, MaxMessages) : null,
        [.. Topics.SelectMany(static topic => topic.Partitions.Select(one => new SharedPartition(topic.Id, one.Index, Array.ConvertAll(one.Settled, static batch => new Acknowledgement(batch.First, batch.Last, batch.Kinds)))))],
        [.. Forgotten.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Id, partition)))]);
}

internal sealed partial class ShareAcknowledgeRequest
{
    public ShareRequest Understood => new(
        Group ?? string.Empty,
        MemberId ?? string.Empty,
        Epoch,
        null,
        [.. Topics.SelectMany(static topic => topic.Partitions.Select(one => new SharedPartition(topic.Id, one.Index, Array.ConvertAll(one.Settled, static batch => new Acknowledgement(batch.First, batch.Last, batch.Kinds)))))],
        [])
    { IsAcknowledgement = true };
}

/// <param name="MaxMessages">Never more, though clients allow it.</param>
internal sealed record ShareFetch(TimeSpan MaxWait, int MaxBytes, int MaxMessages);

internal sealed record SharedPartition(Guid Topic, int Partition, IReadOnlyList<Acknowledgement> Acknowledged);

/// <param name="Last">Included.</param>
/// <param name="Kinds">One for all offsets, or one for each: 0 no message is there, 1 done, 2 again, 3 never again, 4 hold it for longer.</param>
internal readonly record struct Acknowledgement(long First, long Last, IReadOnlyList<byte> Kinds)
{
    public bool IsValid => First >= 0 && Last >= First && Last < long.MaxValue && (Kinds.Count == 1 || Kinds.Count == Last - First + 1) && Kinds.All(static kind => kind <= 4);
}
