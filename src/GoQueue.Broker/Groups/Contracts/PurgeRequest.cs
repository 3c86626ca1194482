namespace GoQueue.Broker.Groups;

/// <summary>A request to discard the backlog of a topic, including leased and delayed messages.</summary>
/// <param name="Group">The only group that is affected. Null deletes the messages for all readers.</param>
public sealed record PurgeRequest(string Topic, string? Group, bool IsDryRun)
{
    /// <summary>Whether an SQS queue that owns its topic also deletes the messages, so that no offset reset can undo the purge.</summary>
    public bool FreesSpace { get; init; }

    /// <summary>The result of a dry run. If set, later messages and other partitions are kept, and the request is idempotent.</summary>
    public IReadOnlyList<PurgedPartition>? Planned { get; init; }
}
