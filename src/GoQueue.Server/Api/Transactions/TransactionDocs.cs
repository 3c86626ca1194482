using System.ComponentModel;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>OpenAPI descriptions of <c>/v1/transactions</c> and the related producer endpoints.</summary>
internal static class TransactionDocs
{
    private const string Transactions = "Transactions";
    private const string Named = "\"transactionalId\":\"billing-1\",\"producerId\":17,\"epoch\":3";
    private const string Open =
        $$"""{{{Named}},"state":"ongoing","ageMs":1200,"timeoutMs":60000,"clientHost":"10.0.0.7","lastUsedMs":1767225600000,"partitions":[{"topic":"orders","partition":2,"readableTo":null,"messagesBehind":null}]}""";

    public static readonly EndpointDoc Begin = new(
        "Begin a transaction",
        "The three values in the response identify the transaction in later calls. An open transaction with the same transactional "
            + "id is aborted, and its producer is fenced.",
        Transactions,
        [new(200, typeof(V1.Transaction), $$"""{{{Named}}}"""), Fails(400), Fails(503)]
    )
    {
        Body = new Takes(typeof(BeginBody), """{"transactionalId":"billing-1"}"""),
    };

    public static readonly EndpointDoc Publish = new(
        "Publish a message in a transaction",
        "Consumers see the message when the transaction commits, and never if it aborts. All message fields are supported, "
            + "including delays. A retry with the same messageId or Idempotency-Key header is deduplicated within the transaction.",
        Transactions,
        [
            new(
                200,
                typeof(PublishAnswer),
                """{"topic":"orders","partition":2,"offset":41,"timestamp":1767225600000,"durability":{"acks":"all","replicas":3,"flushed":true}}"""
            ),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(413),
            Fails(429),
            Fails(503),
            Fails(507),
        ]
    )
    {
        Body = new Takes(typeof(TransactionPublishBody), $$"""{{{Named}},"topic":"orders","key":"customer-17","value":"first"}"""),
    };

    public static readonly EndpointDoc Ack = Settles(
        "Acknowledge messages in a transaction",
        "The acknowledgements take effect when the transaction commits.",
        typeof(TransactionAckBody)
    );

    public static readonly EndpointDoc Nack = Settles(
        "Negatively acknowledge (nack) messages in a transaction",
        "When the transaction commits, the deliveries count as failed and the messages are redelivered later. Messages that fail too often are dead-lettered.",
        typeof(TransactionNackBody),
        ",\"delayMs\":5000"
    );

    public static readonly EndpointDoc Reject = Settles(
        "Reject messages in a transaction",
        "The messages are dead-lettered when the transaction commits.",
        typeof(TransactionRejectBody),
        ",\"reason\":\"no such customer\""
    );

    public static readonly EndpointDoc Offsets = new(
        "Commit offsets in a transaction",
        "The offsets take effect when the transaction commits.",
        Transactions,
        [new(200, typeof(V1.GroupsCommitResponse), "{}"), Fails(400), Fails(404), Fails(409), Fails(416), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(TransactionOffsetsBody),
            $$"""{{{Named}},"group":"billing","offsets":[{"topic":"orders","partition":0,"offset":42}]}"""
        ),
    };

    public static readonly EndpointDoc AddPartition = new(
        "Add partitions to a transaction",
        "Optional: the first write adds its partition automatically. Adding partitions in advance reduces the latency of that write.",
        Transactions,
        [new(200, typeof(V1.TransactionsAddPartitionsResponse), "{}"), Fails(400), Fails(404), Fails(409), Fails(503)]
    )
    {
        Body = new Takes(typeof(AddPartitionBody), $$"""{{{Named}},"topic":"orders","partition":2}"""),
    };

    public static readonly EndpointDoc Commit = Ends(
        "Commit a transaction",
        "All operations of the transaction take effect atomically. After a successful response, the commit is final.",
        "committed"
    );

    public static readonly EndpointDoc Abort = Ends("Abort a transaction", "No operation of the transaction takes effect.", "aborted");

    public static readonly EndpointDoc List = new(
        "List open transactions",
        "Returns the transactions, oldest first.",
        Transactions,
        [new(200, typeof(V1.TransactionsListResponse), $$"""{"transactions":[{{Open}}]}"""), Fails(503)]
    );

    public static readonly EndpointDoc Stats = new(
        "Count transactions",
        "Counts the transactions in the whole cluster.",
        Transactions,
        [
            new(200, typeof(V1.TransactionsGetStatsResponse), """{"open":3,"ending":0,"oldestAgeMs":1200,"transactionalIds":40}"""),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Describe = new(
        "Get a transactional id",
        "Includes the partitions of its open transaction, with the last stable offset of each and the number of messages blocked "
            + "after that offset.",
        Transactions,
        [new(200, typeof(V1.TransactionDescription), Open), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Cancel = new(
        "Force-abort a transaction",
        "For operators. The transaction's client receives an error on its next call.",
        Transactions,
        [new(204, null), Fails(400), Fails(404), Fails(409), Fails(412), Fails(503)]
    )
    {
        Parameters =
        [
            new("epoch", "integer", "Abort only the transaction with this epoch. Fails (412) if a newer transaction has begun.", "5"),
        ],
    };

    public static readonly EndpointDoc InitProducer = new(
        "Initialize a producer",
        "With a transactionalId, returns the identity of its next transaction, which begins with the first write. Without one, "
            + "returns an idempotent producer identity for deduplicating retried publishes.",
        Transactions,
        [new(200, typeof(V1.Transaction), $$"""{{{Named}}}"""), Fails(400), Fails(503)]
    )
    {
        Body = new Takes(typeof(InitProducerBody), """{"transactionalId":"billing-1"}"""),
    };

    public static readonly EndpointDoc Heartbeat = new(
        "Send a producer heartbeat",
        "Send one every heartbeatMs. After the first heartbeat, the broker aborts the producer's open transaction if heartbeats "
            + "stop for 30 s. For a producer that sends no heartbeats, only the transaction timeout applies.",
        Transactions,
        [
            new(200, typeof(V1.TransactionsHeartbeatResponse), """{"producerId":17,"epoch":3,"heartbeatMs":3000,"state":"ongoing"}"""),
            Fails(400),
            Fails(409),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(ProducerHeartbeatBody), """{"epoch":3}"""),
    };

    private static EndpointDoc Settles(string summary, string description, Type body, string more = "") =>
        new(
            summary,
            description
                + " The messages stay leased until the transaction ends. If it aborts, they are redelivered as if this call had not been made. Returns 207 if only some of the receipts are valid.",
            Transactions,
            [new(200, typeof(SettleAnswer)), new(207, typeof(SettleAnswer)), Fails(400), Fails(404), Fails(409), Fails(503)]
        )
        {
            Body = new Takes(
                body,
                $$"""{{{Named}},"group":"billing","receipts":["AZq7gR2NdEOpKw3c1v8XhGUAAAACAAAAAAAAACkAAAABf-3qgJ4sbVE"]{{more}}}"""
            ),
        };

    private static EndpointDoc Ends(string summary, string description, string state) =>
        new(
            summary,
            description
                + " The call is idempotent. The opposite outcome, and any later use of the transaction, fails with TRANSACTION_ENDED (409).",
            Transactions,
            [new(200, typeof(EndedAnswer), $$"""{{{Named}},"state":"{{state}}"}"""), Fails(400), Fails(404), Fails(409), Fails(503)]
        )
        {
            Body = new Takes(typeof(TransactionBody), $$"""{{{Named}}}"""),
        };
}

/// <summary>The body of POST /v1/transactions/publish. Used only for OpenAPI; the endpoint parses the JSON directly.</summary>
internal sealed record TransactionPublishBody : PublishBody
{
    public required string TransactionalId { get; init; }

    public required long ProducerId { get; init; }

    public required int Epoch { get; init; }

    public required string Topic { get; init; }
}

/// <summary>A committed or aborted transaction.</summary>
internal sealed record EndedAnswer
{
    public required string TransactionalId { get; init; }

    public required long ProducerId { get; init; }

    public required int Epoch { get; init; }

    [Description("committed or aborted.")]
    public required string State { get; init; }
}
