using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Transactions;

/// <summary>Body of POST /v1/transactions/begin.</summary>
internal sealed record BeginBody
{
    [Description(
        "1 to 249 printable ASCII characters. Use an id that is stable across restarts and unique to each running instance. The "
            + "previous producer with this id is fenced."
    )]
    [JsonRequired]
    public required string TransactionalId { get; init; }

    [Description("Transaction timeout, after which the broker aborts the transaction: 1000 to transactions.max-timeout. Default 60000.")]
    public int? TimeoutMs { get; init; }
}

/// <summary>Body of commit and abort: the three values from the begin response that identify a transaction.</summary>
internal record TransactionBody
{
    [JsonRequired]
    public required string TransactionalId { get; init; }

    [JsonRequired]
    public required long ProducerId { get; init; }

    [JsonRequired]
    public required int Epoch { get; init; }

    public TransactionReference ToReference() =>
        new(TransactionalId, new ProducerIdentity(new ProducerId(ProducerId), (short)Math.Clamp(Epoch, -1, short.MaxValue)));
}

/// <summary>Body of POST /v1/transactions/ack.</summary>
internal sealed record TransactionAckBody : TransactionReceiptsBody
{
    [Description(
        "The job's result, for one message of a topic with a job history. A string is stored as its text, and "
            + "any other value as JSON. At most 4096 bytes."
    )]
    [JsonConverter(typeof(TextOrJson))]
    public string? Result { get; init; }
}

internal record TransactionReceiptsBody : TransactionBody
{
    [JsonRequired]
    public required string Group { get; init; }

    [Description(
        "1 to 10000 receipts from poll responses, for messages, ranges, or both. The messages stay leased until the transaction ends."
    )]
    [JsonRequired]
    public required IReadOnlyList<string> Receipts { get; init; }
}

/// <summary>Body of POST /v1/transactions/nack.</summary>
internal sealed record TransactionNackBody : TransactionReceiptsBody
{
    [Description("Delay before redelivery, counted from now, 0 to 604800000. Default: the topic's retry backoff.")]
    public int? DelayMs { get; init; }

    [Description("Stored with the dead-lettered message, truncated to 1000 characters.")]
    public string? Reason { get; init; }
}

/// <summary>Body of POST /v1/transactions/reject.</summary>
internal sealed record TransactionRejectBody : TransactionReceiptsBody
{
    [Description("Stored with the dead-lettered message, truncated to 1000 characters.")]
    public string? Reason { get; init; }
}

/// <summary>Body of POST /v1/transactions/offsets.</summary>
internal sealed record TransactionOffsetsBody : TransactionBody
{
    [JsonRequired]
    public required string Group { get; init; }

    [Description("If absent, the commit comes from outside the group and fails while the group has members.")]
    public string? Member { get; init; }

    [Description("With member: the latest epoch that the member received.")]
    public int? MemberEpoch { get; init; }

    [Description("The offsets from which the group resumes after the transaction commits.")]
    [JsonRequired]
    public required IReadOnlyList<CommittedBody> Offsets { get; init; }
}

/// <summary>Body of POST /v1/transactions/add-partition.</summary>
internal sealed record AddPartitionBody : TransactionBody
{
    [JsonRequired]
    public required string Topic { get; init; }

    [Description("If absent, all partitions of the topic.")]
    public int? Partition { get; init; }
}

/// <summary>Body of POST /v1/producers/init.</summary>
internal sealed record InitProducerBody
{
    [Description("Required for transactions. If absent, the producer is only idempotent.")]
    public string? TransactionalId { get; init; }

    [Description("With transactionalId: the transaction timeout, as for begin, but counted from the first write.")]
    public int? TimeoutMs { get; init; }
}

/// <summary>Body of POST /v1/producers/{id}/heartbeat.</summary>
internal sealed record ProducerHeartbeatBody
{
    [JsonRequired]
    public required int Epoch { get; init; }
}
