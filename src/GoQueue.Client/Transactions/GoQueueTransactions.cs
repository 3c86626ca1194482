using System.Collections.Concurrent;
using Google.Protobuf;
using GoQueue.Client.Transactions;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>
/// Runs transactions, which apply publishes, acknowledgements, offset commits and delayed messages atomically. Begin a transaction, perform
/// the operations through it, and commit it. Each transactional id has one transaction at a time. This class is thread-safe. Failures throw
/// <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueTransactions : IGoQueueTransactions
{
    private const string Service = "/goqueue.v1.Transactions/";

    /// <summary>Producers kept for the next transactions; each has connections of its own.</summary>
    private const int MaxIdleProducers = 64;

    private readonly ClusterCaller caller;
    private readonly GoQueueClientOptions options;
    private readonly Func<ProducerOptions, GoQueueProducer> createProducer;
    private readonly ConcurrentBag<TransactionalProducer> idle = [];
    private volatile bool isClosed;

    /// <summary>A transaction that begins within this time of the previous one counts as part of a series.</summary>
    private static readonly TimeSpan SeriesGap = TimeSpan.FromSeconds(1);

    /// <summary>How long the client relies on the partitions kept for the next transaction. The broker keeps them twice as long.</summary>
    private static readonly TimeSpan NextWait = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, CachedNextTransaction> next = new(StringComparer.Ordinal);

    internal GoQueueTransactions(ClusterCaller caller, GoQueueClientOptions options, Func<ProducerOptions, GoQueueProducer> createProducer)
    {
        this.caller = caller;
        this.options = options;
        this.createProducer = createProducer;
    }

    /// <summary>Begins a transaction. Always dispose it; disposing aborts an uncommitted transaction.</summary>
    /// <param name="transactionalId">
    /// An id that is stable across restarts and unique per running instance: 1 to 249 printable ASCII characters. Beginning a transaction
    /// aborts any open transaction with this id and fences the previous producer.
    /// </param>
    /// <param name="timeout">
    /// The broker aborts the transaction if it stays open longer than this. 1 s to the broker's limit, which is 15 minutes by
    /// default; null means one minute.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<GoQueueTransaction> BeginAsync(
        string transactionalId,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        int timeoutMillis = (int)Math.Clamp(timeout?.TotalMilliseconds ?? 0, 0, int.MaxValue);
        if (
            next.TryRemove(transactionalId, out CachedNextTransaction? known)
            && known.TimeoutMillis == timeoutMillis
            && options.Time.GetElapsedTime(known.Ended) is var since
            && (known.Partitions.Count == 0 || since < NextWait)
        )
        {
            return new GoQueueTransaction(
                this,
                caller,
                options,
                known.Transaction,
                timeoutMillis,
                new UsedPartitions(known.Partitions, isSeries: since < SeriesGap)
            );
        }

        TransactionsBeginRequest request = new() { TransactionalId = transactionalId, TimeoutMs = timeoutMillis };
        TransactionsBeginResponse begun = await RetryAsync("Begin", request, TransactionsBeginResponse.Parser, cancellationToken)
            .ConfigureAwait(false);
        Transaction transaction = new()
        {
            TransactionalId = begun.TransactionalId,
            ProducerId = begun.ProducerId,
            Epoch = begun.Epoch,
        };
        return new GoQueueTransaction(this, caller, options, transaction, timeoutMillis, new UsedPartitions([], isSeries: false));
    }

    /// <summary>Lists the transactions that are open or completing, oldest first.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<OpenTransaction>> ListAsync(CancellationToken cancellationToken = default) =>
        [
            .. (
                await CallAsync("List", new TransactionsListRequest(), TransactionsListResponse.Parser, cancellationToken)
                    .ConfigureAwait(false)
            ).Transactions.Select(static one => new OpenTransaction(one)),
        ];

    /// <summary>
    /// Describes a transactional id, including the offsets up to which its partitions are readable. Error codes: UnknownTransaction.
    /// </summary>
    /// <param name="transactionalId">The transactional id, which is case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<OpenTransaction> DescribeAsync(string transactionalId, CancellationToken cancellationToken = default)
    {
        TransactionsDescribeRequest request = new() { TransactionalId = transactionalId };
        return new OpenTransaction(
            (await CallAsync("Describe", request, TransactionsDescribeResponse.Parser, cancellationToken).ConfigureAwait(false)).Transaction
        );
    }

    /// <summary>
    /// Aborts another client's open transaction. That client receives an error on its next call. Intended for operators. Error codes:
    /// UnknownTransaction, TransactionEnded if no transaction is open.
    /// </summary>
    /// <param name="transactionalId">The transactional id, which is case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be aborted.</param>
    public Task AbortAsync(string transactionalId, CancellationToken cancellationToken = default) =>
        CallAsync(
            "Cancel",
            new TransactionsCancelRequest { TransactionalId = transactionalId },
            TransactionsCancelResponse.Parser,
            cancellationToken
        );

    /// <summary>
    /// Aborts another client's open transaction. A dry run returns a plan and changes nothing. A request with a plan id applies exactly
    /// that plan. Also fails with PreconditionFailed if another transaction has begun since the plan.
    /// </summary>
    /// <param name="request">The transactional id, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be aborted.</param>
    public Task<TransactionsCancelResponse> AbortAsync(TransactionsCancelRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Cancel", request, TransactionsCancelResponse.Parser, cancellationToken);

    /// <summary>
    /// Commits the open transaction of a process that has ended, with whatever part of its work the broker has received. The caller must be
    /// able to detect and complete the rest. Error codes: TransactionEnded, InvalidProducerEpoch.
    /// </summary>
    /// <param name="open">The result of <see cref="DescribeAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be committed.</param>
    public Task CommitAsync(OpenTransaction open, CancellationToken cancellationToken = default)
    {
        next.TryRemove(open.TransactionalId, out _);
        Transaction transaction = new()
        {
            TransactionalId = open.TransactionalId,
            ProducerId = open.ProducerId,
            Epoch = open.Epoch,
        };
        return RetryAsync(
            "Commit",
            new TransactionsCommitRequest { Transaction = transaction },
            TransactionsCommitResponse.Parser,
            cancellationToken
        );
    }

    /// <summary>Rents a producer for this transaction's messages.</summary>
    internal TransactionalProducer TakeProducer(Transaction transaction)
    {
        TransactionalProducer producer = idle.TryTake(out TransactionalProducer? used)
            ? used
            : new TransactionalProducer(createProducer, options);
        producer.Enter(transaction.ProducerId, transaction.Epoch);
        return producer;
    }

    /// <summary>Returns a producer to the pool. It must have no pending messages.</summary>
    internal async ValueTask GiveBackAsync(TransactionalProducer producer)
    {
        if (!isClosed && idle.Count < MaxIdleProducers)
        {
            idle.Add(producer);
            return;
        }

        await producer.DisposeAsync().ConfigureAwait(false);
    }

    internal async ValueTask CloseAsync()
    {
        isClosed = true;
        while (idle.TryTake(out TransactionalProducer? producer))
        {
            await producer.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Commits or aborts a transaction, retrying for up to twice the request timeout until the outcome is known.</summary>
    /// <param name="transaction">The transaction's identity.</param>
    /// <param name="timeoutMillis">The timeout with which the transaction began.</param>
    /// <param name="kept">The partitions to keep registered for a transaction that follows immediately.</param>
    /// <param name="isCommit">True to commit, false to abort.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    internal async Task EndAsync(
        Transaction transaction,
        int timeoutMillis,
        IReadOnlyCollection<PartitionName> kept,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        bool goesOn = kept.Count > 0;
        Transaction following = isCommit
            ? (
                await RetryAsync(
                        "Commit",
                        new TransactionsCommitRequest { Transaction = transaction, GoesOn = goesOn },
                        TransactionsCommitResponse.Parser,
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).Next
            : (
                await RetryAsync(
                        "Abort",
                        new TransactionsAbortRequest { Transaction = transaction, GoesOn = goesOn },
                        TransactionsAbortResponse.Parser,
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).Next;
        next[transaction.TransactionalId] = new CachedNextTransaction(following, timeoutMillis, options.Time.GetTimestamp(), kept);
    }

    /// <summary>Retries an idempotent call.</summary>
    private async Task<TResponse> RetryAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse>
    {
        long started = options.Time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await CallAsync(method, request, parser, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException failure) when (failure.IsRetriable && options.Time.GetElapsedTime(started) < options.RequestTimeout * 2)
            {
                caller.Nodes.Log.Retrying("The transaction request", method, failure);
                await Task.Delay(Backoff.After(failures, options), options.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);

    async Task<IGoQueueTransaction> IGoQueueTransactions.BeginAsync(
        string transactionalId,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    ) => await BeginAsync(transactionalId, timeout, cancellationToken).ConfigureAwait(false);
}
