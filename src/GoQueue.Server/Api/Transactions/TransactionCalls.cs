using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>The calls of transactions and transactional producers.</summary>
internal sealed class TransactionCalls(TransactionService transactions, TransactionEndpoints rest, TransactionPublishEndpoint publish)
    : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<TransactionService>();
        services.AddSingleton<TransactionEndpoints>();
        services.AddSingleton<TransactionPublishEndpoint>();
        services.AddSingleton<TransactionMapping>();
    }

    public void Declare(CallTable calls)
    {
        DeclareLifecycle(calls);
        DeclareWrites(calls);
        DeclareAdministration(calls);
    }

    private void DeclareLifecycle(CallTable calls)
    {
        UnaryCall<V1.TransactionsBeginRequest, V1.TransactionsBeginResponse> begin = calls
            .Unary<V1.TransactionsBeginRequest, V1.TransactionsBeginResponse>(transactions.BeginAsync)
            .Needs(AccessActions.Publish, ResourceKind.Transaction);

        begin.Rest("POST /v1/transactions/begin", TransactionDocs.Begin, rest.BeginAsync);

        begin.Rest("POST /v1/producers/init", TransactionDocs.InitProducer, rest.InitProducerAsync);

        calls
            .Unary<V1.TransactionsAddPartitionsRequest, V1.TransactionsAddPartitionsResponse>(transactions.AddPartitionsAsync)
            .NeedsTransaction()
            .Needs(AccessActions.Publish, ResourceKind.Topic, "partitions.topic", inRest: "topic")
            .Rest("POST /v1/transactions/add-partition", TransactionDocs.AddPartition)
            .FromBody(TransactionJson.Strict.AddPartitionBody, rest.ReadPartitions);

        calls
            .Unary<V1.TransactionsCommitRequest, V1.TransactionsCommitResponse>(transactions.CommitAsync)
            .NeedsTransaction()
            .Rest("POST /v1/transactions/commit", TransactionDocs.Commit, rest.CommitAsync);

        calls
            .Unary<V1.TransactionsAbortRequest, V1.TransactionsAbortResponse>(transactions.AbortAsync)
            .NeedsTransaction()
            .Rest("POST /v1/transactions/abort", TransactionDocs.Abort, rest.AbortAsync);

        calls
            .Unary<V1.TransactionsHeartbeatRequest, V1.TransactionsHeartbeatResponse>(transactions.HeartbeatAsync)
            .NeedsNoRight()
            .Rest("POST /v1/producers/{producer}/heartbeat", TransactionDocs.Heartbeat)
            .FromBody(TransactionJson.Strict.ProducerHeartbeatBody, static body => new V1.TransactionsHeartbeatRequest
            {
                Epoch = body.Epoch,
            })
            .FromRoute(
                "producer",
                static (request, id) => request.ProducerId = id,
                "the producer id in the path must be an integer of 0 or more"
            );
    }

    private void DeclareWrites(CallTable calls)
    {
        // In gRPC, these are the ordinary publish and group calls with a transaction field.
        calls
            .Rest("POST /v1/transactions/publish", TransactionDocs.Publish, publish.HandleAsync)
            .Publishes()
            .Needs(AccessActions.Publish, ResourceKind.Transaction, NeedsAttribute.Handler)
            .Needs(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler);

        calls
            .Rest("POST /v1/transactions/ack", TransactionDocs.Ack, rest.AckAsync)
            .NeedsTransaction()
            .Needs(AccessActions.Consume, ResourceKind.Group);

        calls
            .Rest("POST /v1/transactions/nack", TransactionDocs.Nack, rest.NackAsync)
            .NeedsTransaction()
            .Needs(AccessActions.Consume, ResourceKind.Group);

        calls
            .Rest("POST /v1/transactions/reject", TransactionDocs.Reject, rest.RejectAsync)
            .NeedsTransaction()
            .Needs(AccessActions.Consume, ResourceKind.Group);

        calls
            .Rest("POST /v1/transactions/offsets", TransactionDocs.Offsets, rest.OffsetsAsync)
            .NeedsTransaction()
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Needs(AccessActions.Consume, ResourceKind.Topic, "offsets.topic");
    }

    private void DeclareAdministration(CallTable calls)
    {
        calls
            .Unary<V1.TransactionsListRequest, V1.TransactionsListResponse>(transactions.ListAsync)
            .NeedsNoRight()
            .Rest("GET /v1/transactions", TransactionDocs.List);

        calls
            .Unary<V1.TransactionsGetStatsRequest, V1.TransactionsGetStatsResponse>(transactions.GetStatsAsync)
            .Needs(AccessActions.Describe, ResourceKind.Cluster)
            .Rest("GET /v1/transactions/stats", TransactionDocs.Stats);

        calls
            .Unary<V1.TransactionsDescribeRequest, V1.TransactionsDescribeResponse>(transactions.DescribeAsync)
            .Needs(AccessActions.Describe, ResourceKind.Transaction)
            .Rest("GET /v1/transactions/{transactionalId}", TransactionDocs.Describe)
            .FromRoute("transactionalId", static (request, value) => request.TransactionalId = value)
            .Returns(static response => response.Transaction);

        calls
            .Unary<V1.TransactionsCancelRequest, V1.TransactionsCancelResponse>(transactions.CancelAsync)
            .Needs(AccessActions.Alter, ResourceKind.Transaction)
            .Rest("POST /v1/transactions/{transactionalId}/abort", TransactionDocs.Cancel, status: 204)
            .FromRoute("transactionalId", static (request, value) => request.TransactionalId = value)
            .FromQuery(["epoch"], TransactionEndpoints.ReadEpoch, ignoresUnknown: true);
    }
}
