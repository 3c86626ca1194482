using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>The handlers of the transaction calls.</summary>
internal sealed class TransactionService(BrokerPorts broker, TransactionMapping mapping, GroupMapping partitions)
{
    /// <summary>The heartbeat interval sent to producers: one tenth of the default session timeout.</summary>
    public const int HeartbeatMillis = 3000;

    public async ValueTask<Result<V1.TransactionsBeginResponse>> BeginAsync(
        V1.TransactionsBeginRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TimeSpan? timeout = request.TimeoutMs == 0 ? null : TimeSpan.FromMilliseconds(request.TimeoutMs);
        return ToWire((await BeginAsync(request.TransactionalId, timeout, !request.OnFirstWrite, http, cancellationToken)).OrThrowRpc());
    }

    /// <param name="timeout">Null uses the default.</param>
    /// <param name="isOpened">False defers opening the transaction until its first write.</param>
    public ValueTask<Result<TransactionImage>> BeginAsync(
        string transactionalId,
        TimeSpan? timeout,
        bool isOpened,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        broker.Api.Transactions.BeginAsync(
            new BeginRequest(transactionalId, timeout, GroupMapping.HostOf(http))
            {
                IsOpened = isOpened,
                Creator = http.Caller().CreatorIn(broker.Image),
            },
            cancellationToken
        );

    public async ValueTask<Result<V1.TransactionsCommitResponse>> CommitAsync(
        V1.TransactionsCommitRequest request,
        CancellationToken cancellationToken
    ) =>
        new V1.TransactionsCommitResponse
        {
            Next = await EndAsync(
                TransactionLookup.ToReference(request.Transaction) with
                {
                    GoesOn = request.GoesOn,
                },
                isCommit: true,
                cancellationToken
            ),
        };

    public async ValueTask<Result<V1.TransactionsAbortResponse>> AbortAsync(
        V1.TransactionsAbortRequest request,
        CancellationToken cancellationToken
    ) =>
        new V1.TransactionsAbortResponse
        {
            Next = await EndAsync(
                TransactionLookup.ToReference(request.Transaction) with
                {
                    GoesOn = request.GoesOn,
                },
                isCommit: false,
                cancellationToken
            ),
        };

    public async ValueTask<Result<V1.TransactionsAddPartitionsResponse>> AddPartitionsAsync(
        V1.TransactionsAddPartitionsRequest request,
        CancellationToken cancellationToken
    )
    {
        TopicPartition[] named = [.. request.Partitions.Select(one => partitions.Find(one.Topic, one.Partition).OrThrowRpc())];
        (
            await broker.Api.Transactions.RegisterAsync(TransactionLookup.ToReference(request.Transaction), named, cancellationToken)
        ).OrThrowRpc();
        return new V1.TransactionsAddPartitionsResponse();
    }

    public async ValueTask<Result<V1.TransactionsHeartbeatResponse>> HeartbeatAsync(
        V1.TransactionsHeartbeatRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        ProducerIdentity producer = new(new ProducerId(request.ProducerId), (short)Math.Clamp(request.Epoch, -1, short.MaxValue));
        return ToWire(producer, (await mapping.HeartbeatAsync(http, producer, cancellationToken)).OrThrowRpc());
    }

    public async ValueTask<Result<V1.TransactionsListResponse>> ListAsync(
        V1.TransactionsListRequest request,
        CancellationToken cancellationToken
    ) => mapping.ToWire((await broker.Api.Transactions.ListAsync(cancellationToken)).OrThrowRpc());

    public async ValueTask<Result<V1.TransactionsDescribeResponse>> DescribeAsync(
        V1.TransactionsDescribeRequest request,
        CancellationToken cancellationToken
    ) => (await mapping.DescribeAsync(request.TransactionalId, cancellationToken)).OrThrowRpc();

    public ValueTask<Result<V1.TransactionsCancelResponse>> CancelAsync(
        V1.TransactionsCancelRequest request,
        CancellationToken cancellationToken
    ) => mapping.CancelAsync(request, cancellationToken);

    public async ValueTask<Result<V1.TransactionsGetStatsResponse>> GetStatsAsync(
        V1.TransactionsGetStatsRequest request,
        CancellationToken cancellationToken
    ) => mapping.ToStats((await broker.Api.Transactions.ListAsync(cancellationToken)).OrThrowRpc());

    public async Task<V1.Transaction> EndAsync(TransactionReference transaction, bool isCommit, CancellationToken cancellationToken) =>
        TransactionMapping.ToWire(
            transaction.TransactionalId,
            (await broker.Api.Transactions.EndAsync(transaction, isCommit, cancellationToken)).OrThrowRpc()
        );

    private static V1.TransactionsBeginResponse ToWire(TransactionImage begun) =>
        new()
        {
            TransactionalId = begun.Name,
            ProducerId = begun.ProducerId.Value,
            Epoch = begun.Epoch,
            TimeoutMs = begun.TimeoutMillis,
        };

    private static V1.TransactionsHeartbeatResponse ToWire(in ProducerIdentity producer, TransactionImage? heard) =>
        new()
        {
            ProducerId = producer.Id.Value,
            Epoch = producer.Epoch,
            HeartbeatMs = HeartbeatMillis,
            State = heard is null ? V1.TransactionState.Unspecified : TransactionMapping.ToWire(heard.State),
        };
}
