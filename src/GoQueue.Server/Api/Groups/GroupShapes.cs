using System.ComponentModel;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Reading;

namespace GoQueue.Server.Api.Groups;

/// <summary>Messages that are leased to the caller.</summary>
internal sealed record PollAnswer
{
    [Description("Empty if the wait time expired.")]
    public required IReadOnlyList<LeasedMessageAnswer> Messages { get; init; }

    [Description("The same messages as ranges of consecutive messages that were leased together, with one receipt per range.")]
    public required IReadOnlyList<LeasedRangeAnswer> Ranges { get; init; }

    [Description("For a group member: send it unchanged with the next poll.")]
    public string? Received { get; init; }

    [Description("A likely mistake of the worker, with its remedy. Log each text once.")]
    public string? Warning { get; init; }

    [Description("If the request has ackReceipts: one result for each receipt, in request order.")]
    public IReadOnlyList<SettleResultAnswer>? AckResults { get; init; }
}

/// <summary>A message held by the caller until its lease expires.</summary>
internal sealed record LeasedMessageAnswer : MessageAnswer
{
    public required string Topic { get; init; }

    [Description("Settles this delivery of the message. Each delivery has a new receipt.")]
    public required string Receipt { get; init; }

    [Description("Delivery count; 1 for the first delivery to the group.")]
    public required int Attempt { get; init; }

    [Description("Present and true if a failure of this delivery reaches the attempt limit.")]
    public bool? LastAttempt { get; init; }

    [Description(
        "Expiry of the lease by the server's clock, in milliseconds since 1970; the message is then redelivered. Null for a member of "
            + "an exclusive group, which holds its messages as long as it owns the partition."
    )]
    public required long? LeaseExpiresAt { get; init; }
}

/// <summary>Messages that one receipt settles.</summary>
internal sealed record LeasedRangeAnswer
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public required long FirstOffset { get; init; }

    [Description("Number of consecutive messages.")]
    public required int Count { get; init; }

    [Description("Settles all messages of the range, provided that none was settled individually.")]
    public required string Receipt { get; init; }
}

/// <summary>One result for each receipt, in request order.</summary>
internal sealed record SettleAnswer
{
    public required IReadOnlyList<SettleResultAnswer> Results { get; init; }

    [Description("Number of results that have an error.")]
    public required int Failed { get; init; }
}

/// <summary>The result for one receipt. The settlement succeeded if there is no error.</summary>
internal sealed record SettleResultAnswer
{
    public required string Receipt { get; init; }

    [Description("For a visibility request: the new expiry of the lease.")]
    public long? LeaseExpiresAt { get; init; }

    [Description("For a visibility request: the receipt's jobs that are cancelled. Stop their handlers, and then settle them in any way.")]
    public IReadOnlyList<long>? CancelledOffsets { get; init; }

    public BatchErrorAnswer? Error { get; init; }
}
