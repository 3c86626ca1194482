using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary><c>goqueue.v1.Transactions</c> over gRPC. Each call translates and asks the broker.</summary>
internal sealed class TransactionService(BrokerPorts broker, TransactionMapping mapping, GroupMapping partitions) : V1.Transactions.TransactionsBase
{
    /// <summary>How often producers are told to be heard of: ten times in a session.</summary>
    public const int HeartbeatMillis = 3000;

    [Needs(AccessActions.Publish, ResourceKind.Transaction)]
    public override async Task<V1.TransactionsBeginResponse> Begin(V1.TransactionsBeginRequest request, ServerCallContext context)
    {
        TimeSpan? timeout = request.TimeoutMs == 0 ? null : TimeSpan.FromMilliseconds(request.TimeoutMs);
        BeginRequest begin = new(request.TransactionalId, timeout, GroupMapping.HostOf(context.GetHttpContext())) { IsOpened = !request.OnFirstWrite, Creator = context.GetHttpContext().Caller().Creator };
        return ToWire((await broker.Transactions.BeginAsync(begin, context.CancellationToken)).OrRefuse());
    }

    [Needs(AccessActions.Publish, ResourceKind.Transaction, "transaction.transactionalId")]
    public override async Task<V1.TransactionsCommitResponse> Commit(V1.TransactionsCommitRequest request, ServerCallContext context) =>
        new() { Next = await EndAsync(TransactionLookup.ToReference(request.Transaction) with { GoesOn = request.GoesOn }, isCommit: true, context) };

    [Needs(AccessActions.Publish, ResourceKind.Transaction, "transaction.transactionalId")]
    public override async Task<V1.TransactionsAbortResponse> Abort(V1.TransactionsAbortRequest request, ServerCallContext context) =>
        new() { Next = await EndAsync(TransactionLookup.ToReference(request.Transaction) with { GoesOn = request.GoesOn }, isCommit: false, context) };

    [Needs(AccessActions.Publish, ResourceKind.Transaction, "transaction.transactionalId")]
    [Needs(AccessActions.Publish, ResourceKind.Topic, "partitions.topic")]
    public override async Task<V1.TransactionsAddPartitionsResponse> AddPartitions(V1.TransactionsAddPartitionsRequest request, ServerCallContext context)
    {
        TopicPartition[] named = [.. request.Partitions.Select(one => partitions.Find(one.Topic, one.Partition).OrRefuse())];
        (await broker.Transactions.RegisterAsync(TransactionLookup.ToReference(request.Transaction), named, context.CancellationToken)).OrRefuse();
        return new V1.TransactionsAddPartitionsResponse();
    }

    [NeedsNoRight]
    public override async Task<V1.TransactionsHeartbeatResponse> Heartbeat(V1.TransactionsHeartbeatRequest request, ServerCallContext context)
    {
        ProducerIdentity producer = new(new ProducerId(request.ProducerId), (short)Math.Clamp(request.Epoch, -1, short.MaxValue));
        return ToWire(producer, (await mapping.HeartbeatAsync(context.GetHttpContext(), producer, context.CancellationToken)).OrRefuse());
    }

    [NeedsNoRight]
    public override async Task<V1.TransactionsListResponse> List(V1.TransactionsListRequest request, ServerCallContext context) =>
        mapping.ToWire((await broker.Transactions.ListAsync(context.CancellationToken)).OrRefuse());

    [Needs(AccessActions.Describe, ResourceKind.Transaction)]
    public override async Task<V1.TransactionsDescribeResponse> Describe(V1.TransactionsDescribeRequest request, ServerCallContext context) =>
        (await mapping.DescribeAsync(request.TransactionalId, context.CancellationToken)).OrRefuse();

    [Needs(AccessActions.Alter, ResourceKind.Transaction)]
    public override Task<V1.TransactionsCancelResponse> Cancel(V1.TransactionsCancelRequest request, ServerCallContext context) => mapping.CancelAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override async Task<V1.TransactionsGetStatsResponse> GetStats(V1.TransactionsGetStatsRequest request, ServerCallContext context) =>
        mapping.ToStats((await broker.Transactions.ListAsync(context.CancellationToken)).OrRefuse());

    public static V1.TransactionsBeginResponse ToWire(TransactionImage begun) => new()
    {
        TransactionalId = begun.Name,
        ProducerId = begun.ProducerId.Value,
        Epoch = begun.Epoch,
        TimeoutMs = begun.TimeoutMillis,
    };

    public static V1.TransactionsHeartbeatResponse ToWire(in ProducerIdentity producer, TransactionImage? heard) => new()
    {
        ProducerId = producer.Id.Value,
        Epoch = producer.Epoch,
        HeartbeatMs = HeartbeatMillis,
        State = heard is null ? V1.TransactionState.Unspecified : TransactionMapping.ToWire(heard.State),
    };

    private async Task<V1.Transaction> EndAsync(TransactionReference transaction, bool isCommit, ServerCallContext context) =>
        TransactionMapping.ToWire(transaction.TransactionalId, (await broker.Transactions.EndAsync(transaction, isCommit, context.CancellationToken)).OrRefuse());
}
