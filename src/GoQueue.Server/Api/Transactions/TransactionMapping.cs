using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>Maps the broker's transaction types to and from the protobuf messages that gRPC and REST share.</summary>
internal sealed class TransactionMapping(BrokerPorts broker, Authorizer access, TimeProvider time)
{
    /// <summary>
    /// The maximum number of partitions whose leaders are queried to describe a transaction. Later partitions are skipped.
    /// </summary>
    private const int MaxAsked = 100;

    /// <summary>
    /// A heartbeat starts the session timeout of an open transaction, so it requires the right to use the producer's transactional id.
    /// Codes: PermissionDenied, and those of <see cref="ITransactionRequests.HeartbeatAsync"/>.
    /// </summary>
    public async ValueTask<Result<TransactionImage?>> HeartbeatAsync(
        HttpContext http,
        ProducerIdentity producer,
        CancellationToken cancellationToken
    )
    {
        Error? denied = access.AuthorizeTransaction(http, producer.Id);
        if (denied is { Code: ErrorCode.MetadataUnavailable })
        {
            // The id is newer than this node's metadata. Catch up, then authorize again.
            if (!(await broker.Api.Transactions.ListAsync(cancellationToken)).TryGet(out _, out Error unavailable))
            {
                return unavailable;
            }

            denied = access.AuthorizeTransaction(http, producer.Id);
        }

        return denied switch
        {
            null => await broker.Api.Transactions.HeartbeatAsync(producer, cancellationToken),
            { Code: ErrorCode.MetadataUnavailable } => new Error(ErrorCode.UnknownProducer, $"producer id {producer.Id} was never issued"),
            { } error => error,
        };
    }

    public static V1.Transaction ToWire(string transactionalId, in ProducerIdentity producer) =>
        new()
        {
            TransactionalId = transactionalId,
            ProducerId = producer.Id.Value,
            Epoch = producer.Epoch,
        };

    public static V1.TransactionState ToWire(TransactionState state) =>
        state switch
        {
            TransactionState.Empty or TransactionState.Ready => V1.TransactionState.Empty,
            TransactionState.Ongoing => V1.TransactionState.Ongoing,
            TransactionState.Committing => V1.TransactionState.Committing,
            _ => V1.TransactionState.Aborting,
        };

    /// <summary>Lists the open transactions, oldest first.</summary>
    public V1.TransactionsListResponse ToWire(TransactionRegistry transactions) =>
        new() { Transactions = { transactions.Open.OrderBy(static one => (one.StartedAt.Value, one.ProducerId.Value)).Select(ToWire) } };

    public V1.TransactionsGetStatsResponse ToStats(TransactionRegistry transactions) =>
        new()
        {
            Open = transactions.OpenCount,
            Ending = transactions.Open.Count(static one => one.IsEnding),
            OldestAgeMs = transactions.Open.Select(AgeOf).DefaultIfEmpty().Max(),
            TransactionalIds = transactions.Count,
        };

    /// <summary>
    /// Aborts an open transaction on an operator's request. Codes: those of the broker, PreconditionFailed (a newer transaction has begun).
    /// </summary>
    public async ValueTask<Result<V1.TransactionsCancelResponse>> CancelAsync(
        V1.TransactionsCancelRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.HasEpoch)
        {
            if (!(await broker.Api.Transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? known, out Error unsure))
            {
                return unsure;
            }

            if (known.TryGet(request.TransactionalId, out TransactionImage? now) && now.Epoch != request.Epoch)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"the transaction of {request.TransactionalId} with epoch {request.Epoch} has already ended, so nothing was "
                        + "aborted: list the open transactions again"
                );
            }
        }

        Result<V1.Plan?> ran = await PlanRunner.RunAsync(
            request,
            () => PlanCancelAsync(request.TransactionalId, cancellationToken),
            async () => (await broker.Api.Transactions.CancelAsync(request.TransactionalId, cancellationToken)).Error
        );
        return ran.TryGet(out V1.Plan? plan, out Error error) ? new V1.TransactionsCancelResponse { Plan = plan } : error;
    }

    private async ValueTask<Result<IReadOnlyList<PlannedChange>>> PlanCancelAsync(
        string transactionalId,
        CancellationToken cancellationToken
    )
    {
        if (!(await broker.Api.Transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out Error unsure))
        {
            return unsure;
        }

        return !all.TryGet(transactionalId, out TransactionImage? found)
                ? new Error(
                    ErrorCode.UnknownTransaction,
                    $"the transactional id '{transactionalId}' is unknown or has expired; ids are case-sensitive"
                )
            : !found.IsOpen ? new Error(ErrorCode.TransactionEnded, $"no transaction of {transactionalId} is open")
            : (PlannedChange[])
                [
                    new PlannedChange(
                        $"transaction {found.ProducerId}/{found.Epoch} of {transactionalId}",
                        found.IsEnding ? "ending" : "open",
                        found.State == TransactionState.Committing ? "committed" : "aborted"
                    ),
                    .. found.Partitions.Select(partition => new PlannedChange(
                        $"writes to {NameOf(partition.Topic)}/{partition.Partition}",
                        "waits",
                        found.State == TransactionState.Committing ? "readable" : null
                    )),
                ];
    }

    /// <summary>
    /// Describes a transaction, including how far it blocks consumers in each partition. Codes: UnknownTransaction, MetadataUnavailable.
    /// </summary>
    public async ValueTask<Result<V1.TransactionsDescribeResponse>> DescribeAsync(
        string transactionalId,
        CancellationToken cancellationToken
    )
    {
        if (!(await broker.Api.Transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out Error error))
        {
            return error;
        }

        if (!all.TryGet(transactionalId, out TransactionImage? found))
        {
            return new Error(
                ErrorCode.UnknownTransaction,
                $"the transactional id '{transactionalId}' is unknown or has expired; ids are case-sensitive"
            );
        }

        V1.TransactionDescription description = ToWire(found);
        await Task.WhenAll(
            found
                .Partitions.Take(description.Partitions.Count)
                .Take(MaxAsked)
                .Select(
                    async (partition, i) =>
                    {
                        Result<PartitionOffsets> offsets = await broker.OffsetsAsync(partition, cancellationToken);
                        if (offsets.IsOk)
                        {
                            description.Partitions[i].ReadableTo = offsets.Value.LastStable.Value;
                            description.Partitions[i].MessagesBehind = offsets.Value.HighWatermark - offsets.Value.LastStable;
                        }
                    }
                )
        );
        return new V1.TransactionsDescribeResponse { Transaction = description };
    }

    private V1.TransactionDescription ToWire(TransactionImage transaction) =>
        new()
        {
            TransactionalId = transaction.Name,
            ProducerId = transaction.ProducerId.Value,
            Epoch = transaction.Epoch,
            State = ToWire(transaction.State),
            AgeMs = AgeOf(transaction),
            TimeoutMs = transaction.TimeoutMillis,
            ClientHost = transaction.ClientHost,
            LastUsedMs = transaction.LastUsed.Value,
            Partitions =
            {
                (transaction.IsOpen ? transaction.Partitions : []).Select(partition => new V1.TransactionPartition
                {
                    Topic = NameOf(partition.Topic),
                    Partition = partition.Partition.Value,
                }),
            },
        };

    private long AgeOf(TransactionImage transaction) =>
        transaction.StartedAt.IsNone ? 0 : Math.Max(0, UnixMillis.From(time).Value - transaction.StartedAt.Value);

    private string NameOf(TopicId topic) => broker.Image.TryGetTopic(topic, out TopicImage? image) ? image.Name : topic.ToString();
}
