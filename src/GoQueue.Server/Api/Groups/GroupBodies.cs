using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Groups;

/// <summary>Body of POST /v1/groups/{group}/poll.</summary>
internal sealed record PollBody
{
    [Description(
        "Topic to consume. * matches any characters, including in topics that are created later. The first poll creates a shared "
            + "group. A group member specifies no topic, because it consumes its assignment."
    )]
    public string? Topic { get; init; }

    [Description("Alternative to topic: several topics.")]
    public IReadOnlyList<string>? Topics { get; init; }

    [Description("Maximum messages, 1 to 10000. Default 10.")]
    public int? Max { get; init; }

    [Description("Maximum bytes of stored batches after the first message, 1 to 33554432. Default 1048576.")]
    public int? MaxBytes { get; init; }

    [Description("How long to wait for the first message, up to 30000. Default 0.")]
    public int? WaitMs { get; init; }

    [Description("How long the messages are leased, 1 to 43200000. Default: the visibilityMs of the topic.")]
    public int? VisibilityMs { get; init; }

    [Description("Start position if this poll creates the group: earliest (default) or latest.")]
    public string? Start { get; init; }

    [Description(
        "Ordering if this poll creates the group: key (later messages with a key wait while earlier ones are in flight) or none "
            + "(default). For an existing group, it must match."
    )]
    public string? Order { get; init; }

    [Description("Consumer name, shown to operators and used for the per-consumer in-flight limit. Default: the client address.")]
    public string? Consumer { get; init; }

    [Description("Member id from the join response.")]
    public string? Member { get; init; }

    [Description("With member: the latest epoch that the member received.")]
    public int? Epoch { get; init; }

    [Description(
        "For a member of an exclusive group: the received value from the last response, or empty before the first. If a response was "
            + "lost since then, messages that are neither committed nor acknowledged are redelivered."
    )]
    public string? Received { get; init; }

    [Description(
        "For a member of a shared group, or one that does not track received: redelivers the polled messages that are neither committed "
            + "nor acknowledged. Set it if the last poll got no response. A consumer that commits before each poll can always set it."
    )]
    public bool? Resume { get; init; }

    [Description(
        "Up to 10000 receipts to acknowledge before the poll, which saves a request. If one fails, the response has no messages and "
            + "returns immediately. If all succeed, the response has the header goqueue-acked, even if the poll then fails."
    )]
    public IReadOnlyList<string>? AckReceipts { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/ack.</summary>
internal sealed record AckBody : ReceiptsBody
{
    [Description(
        "The job's result, for one message of a topic with a job history. A string is stored as its text, and "
            + "any other value as JSON. At most 4096 bytes."
    )]
    [JsonConverter(typeof(TextOrJson))]
    public string? Result { get; init; }
}

internal record ReceiptsBody
{
    [Description("1 to 10000 receipts from poll responses, for messages, ranges, or both.")]
    [JsonRequired]
    public required IReadOnlyList<string> Receipts { get; init; }

    [Description("Must match the group in the path. Required only by aliases whose path has no group.")]
    public string? Group { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/nack.</summary>
internal sealed record NackBody : ReceiptsBody
{
    [Description("Delay before redelivery, 0 to 604800000. Default: the topic's retry backoff.")]
    public int? DelayMs { get; init; }

    [Description(
        "Alternative to delayMs: the time of redelivery, at most 7 days ahead, in milliseconds since 1970 or RFC 3339. A time in the "
            + "past redelivers immediately."
    )]
    [JsonConverter(typeof(TextOrNumber))]
    public string? DeliverAt { get; init; }

    [Description("Stored with the dead-lettered message, truncated to 1000 characters.")]
    public string? Reason { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/snooze.</summary>
internal sealed record SnoozeBody : ReceiptsBody
{
    [Description("Delay before redelivery, 0 to 604800000.")]
    [JsonRequired]
    public required int DelayMs { get; init; }

    [Description("Shown with the job, truncated to 1000 characters.")]
    public string? Reason { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/reject.</summary>
internal sealed record RejectBody : ReceiptsBody
{
    [Description("Stored with the dead-lettered message, truncated to 1000 characters.")]
    public string? Reason { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/visibility.</summary>
internal sealed record VisibilityBody : ReceiptsBody
{
    [Description("Remaining duration of the lease, up to 43200000. 0 releases the messages immediately.")]
    [JsonRequired]
    public required int VisibilityMs { get; init; }

    [Description(
        "With visibilityMs 0: the consumer has not started the messages, so their attempt number stays and rate limits get them back."
    )]
    public bool? Unstarted { get; init; }

    [Description("Shown with the running jobs, truncated to 256 characters. Default: the last text stays.")]
    public string? Progress { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/join.</summary>
internal sealed record JoinBody
{
    [Description("Topics to consume. * matches any characters, including in topics that are created later.")]
    [JsonRequired]
    public required IReadOnlyList<string> Topics { get; init; }

    [Description(
        "exclusive (default; each partition is assigned to one member) or shared (every consumer leases from every partition). For an "
            + "existing group, it must match."
    )]
    public string? Type { get; init; }

    [Description("The member is evicted after this time without a heartbeat, 1000 to 1800000. Default 30000.")]
    public int? SessionTimeoutMs { get; init; }

    [Description("Id of a static member, which keeps its partitions if it rejoins within the session timeout.")]
    public string? InstanceId { get; init; }

    [Description(
        "A unique id that the client generates for this member, such as a UUID. A retry with the same id returns the same member."
    )]
    public string? JoinId { get; init; }

    [Description(
        "Assignor for a new group: sticky (default), range, round-robin, or single (one active consumer; the others are standbys). For "
            + "an existing group, single is allowed only if the group uses it."
    )]
    public string? Assignor { get; init; }

    [Description(
        "Ordering for a new group: key (later messages with a key wait while earlier ones are in flight) or none (default). For an "
            + "existing group, it must match."
    )]
    public string? Order { get; init; }

    [Description("Start position for a new group: earliest (default) or latest.")]
    public string? Start { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/heartbeat.</summary>
internal sealed record HeartbeatBody
{
    [JsonRequired]
    public required string Member { get; init; }

    [Description("The latest epoch that the member received.")]
    [JsonRequired]
    public required int Epoch { get; init; }

    [Description(
        "The partitions that the member currently reads. Omitting a partition releases it. If the field is absent, the set is "
            + "unchanged."
    )]
    public IReadOnlyList<PartitionBody>? Owned { get; init; }

    [Description("How long to wait for an assignment that differs from owned, capped at the heartbeat interval. Default 0.")]
    public int? WaitMs { get; init; }
}

/// <summary>A topic name and partition number.</summary>
internal readonly record struct PartitionBody
{
    [JsonRequired]
    public required string Topic { get; init; }

    [JsonRequired]
    public required int Partition { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/leave.</summary>
internal sealed record LeaveBody
{
    [JsonRequired]
    public required string Member { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/commit.</summary>
internal sealed record CommitBody
{
    [Description("If absent, the commit comes from outside the group and fails while the group has members.")]
    public string? Member { get; init; }

    [Description("With member: the latest epoch that the member received.")]
    public int? Epoch { get; init; }

    [Description("Without member: the type of the group if this commit creates it, exclusive (the default) or shared.")]
    public string? Type { get; init; }

    [JsonRequired]
    public required IReadOnlyList<CommittedBody> Offsets { get; init; }
}

/// <summary>The offset to commit for a partition.</summary>
internal readonly record struct CommittedBody
{
    [JsonRequired]
    public required string Topic { get; init; }

    [JsonRequired]
    public required int Partition { get; init; }

    [Description("The next offset to read. All earlier messages count as processed.")]
    [JsonRequired]
    public required long Offset { get; init; }

    [Description(
        "Id of the topic that was read. If that topic was deleted, nothing is committed, and a re-created topic is consumed from its "
            + "start."
    )]
    public string? TopicId { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/reset-offsets. One of to and time.</summary>
internal sealed record ResetOffsetsBody
{
    [JsonRequired]
    public required string Topic { get; init; }

    [Description("Only this partition. Default: all partitions.")]
    public int? Partition { get; init; }

    [Description("earliest, latest, or an offset.")]
    [JsonConverter(typeof(TextOrNumber))]
    public string? To { get; init; }

    [Description("Reset to the first message at or after this time: milliseconds since 1970 or RFC 3339.")]
    [JsonConverter(typeof(TextOrNumber))]
    public string? Time { get; init; }

    [Description("Return the changes without applying them.")]
    public bool? DryRun { get; init; }

    [Description(
        "Replaces the fields to and time: the partitions from a dry run, applied exactly as shown. Fails with PRECONDITION_FAILED (412) "
            + "without changes if the committed offsets have moved since. The group may be in use; it is paused during the reset."
    )]
    public IReadOnlyList<PlannedPosition>? Planned { get; init; }
}

/// <summary>One partition's offset change, as returned by the dry run of a reset.</summary>
internal sealed record PlannedPosition
{
    [JsonRequired]
    public required int Partition { get; init; }

    [Description("Null if the group had no committed offset in the partition.")]
    public long? From { get; init; }

    [JsonRequired]
    public required long To { get; init; }
}

/// <summary>Body of POST /v1/groups/{group}/pause.</summary>
internal sealed record PauseBody
{
    [Description("true resumes delivery.")]
    public bool? Resume { get; init; }
}
