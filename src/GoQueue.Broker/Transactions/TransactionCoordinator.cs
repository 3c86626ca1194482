using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Coordinates transactions on any node. Decisions are committed to the metadata log, and the node that requested an end writes the
/// markers. The <see cref="TransactionKeeper"/> handles unfinished and timed-out transactions. No transaction state exists only in memory.
/// </summary>
internal sealed class TransactionCoordinator : ITransactionRequests, ITransactionRegistry
{
    /// <summary>How long a write waits for the producer's previous transaction to complete (docs/internals/rules.md T6).</summary>
    private static readonly TimeSpan WriteWait = TimeSpan.FromSeconds(2);

    private readonly TransactionOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly TransactionLog log;
    private readonly CancellationTokenSource stopping = new();
    private TransactionMarkers? markers;
    private Task keeping = Task.CompletedTask;

    public TransactionCoordinator(TransactionOptions options, BrokerEnvironment environment, IMetadataLog metadata)
    {
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        log = new TransactionLog(metadata, environment.Time, environment.IsMachineBusy, environment.Tasks);
    }

    private TimeProvider Time => environment.Time;

    /// <summary>Returns whether any open transaction has timed out by the given time.</summary>
    public bool HasOverdue(UnixMillis time) =>
        metadata.Image.Transactions.Open.Any(transaction => transaction.StartedAt.Value + transaction.TimeoutMillis <= time.Value);

    /// <summary>Enables marker writing, which needs the routes, and starts monitoring this node's transactional ids.</summary>
    public void Start(NodeId self, IPartitionRoutes routes)
    {
        markers = new TransactionMarkers(metadata, log, routes, Time, environment.Tasks, stopping.Token);
        keeping = new TransactionKeeper(self, options, environment, metadata, log, markers).RunAsync(stopping.Token);
        environment.Tasks.Observe(keeping, "timing out transactions");
    }

    public async ValueTask<Result<TransactionImage>> BeginAsync(BeginRequest request, CancellationToken cancellationToken)
    {
        double timeout = (request.Timeout ?? options.Timeout).TotalMilliseconds;
        if (TransactionName.Validate(request.TransactionalId) is { } wrong)
        {
            return wrong;
        }

        if (request.IsOwn != request.TransactionalId.StartsWith(TransactionName.InternalPrefix, StringComparison.Ordinal))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"transactional ids that begin with {TransactionName.InternalPrefix} are reserved for the brokers; use another id"
            );
        }

        int longest = options.MaxTimeoutMillisAt(metadata.Image.Level);
        if (timeout < TransactionImage.MinTimeoutMillis || timeout > longest)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the transaction timeout must be {TransactionImage.MinTimeoutMillis} to {longest} ms, not {timeout}; "
                    + "the broker option transactions.max-timeout sets the limit"
            );
        }

        TransactionChange.Begin begin = new(request.TransactionalId, (int)timeout, request.IsOpened, SanitizeHost(request.ClientHost))
        {
            Exchanges = request.Exchanges is { } known ? IdOf(known) : TransactionId.None,
            Creator = request.Creator,
        };
        long started = Time.GetTimestamp();
        while (true)
        {
            Result<TransactionImage> begun = await log.ApplyAsync(begin).UnlessCancelledAsync(cancellationToken);
            if (begun.Error.Code != ErrorCode.ConcurrentTransactions || !log.Newest.TryGet(begin.Name, out TransactionImage? before))
            {
                return begun;
            }

            if (before.State is TransactionState.Ongoing or TransactionState.Ready)
            {
                await EndAsync(before.Current, TransactionEnd.Replaced, cancellationToken);
            }

            if (!await log.Ends.WaitAsync(before.ProducerId, options.EndWait - Time.GetElapsedTime(started), cancellationToken))
            {
                return begun;
            }
        }
    }

    public async ValueTask<Result<ProducerIdentity>> EndAsync(
        TransactionReference transaction,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        TransactionId id = IdOf(transaction.Producer);
        TransactionEnd how = isCommit ? TransactionEnd.Committed : TransactionEnd.Aborted;
        TransactionChange.End end = new(id, how) { KeepsPartitions = transaction.GoesOn, KeepsIdentity = transaction.KeepsIdentity };
        Result<TransactionImage> ended = await VerifyNameAsync(transaction, cancellationToken) is { } foreign
            ? foreign
            : await EndAsync(end, cancellationToken);
        if (ended.IsOk)
        {
            return IdentityOf(ended.Value.Current);
        }

        // After a producer id's last transaction, a new id replaces it. Only the transactional id then finds the outcome.
        return
            ended.Error.Code == ErrorCode.UnknownTransaction
            && log.Newest.TryGet(transaction.TransactionalId, out TransactionImage? known)
            && known.Ended == id
            ? isCommit == (known.EndedAs == TransactionEnd.Committed)
                ? IdentityOf(known.Current)
                : known.CheckUse(id) ?? ended.Error
            : ended.Error;
    }

    public async ValueTask<Error> RegisterAsync(
        TransactionReference transaction,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        if (await VerifyNameAsync(transaction, cancellationToken) is { } foreign)
        {
            return foreign;
        }

        TopicPartition[] inOrder = [.. partitions.Distinct().Order()];
        return inOrder.Length > TransactionImage.MaxPartitions || (inOrder.Length == 0 && !transaction.Opens)
            ? new Error(
                ErrorCode.InvalidArgument,
                $"a request must add 1 to {TransactionImage.MaxPartitions} partitions to a transaction, not {inOrder.Length}"
            )
            : await RegisterAsync(
                new TransactionChange.Register(IdOf(transaction.Producer), inOrder) { Opens = transaction.Opens },
                cancellationToken
            );
    }

    /// <summary>Registers a partition on behalf of its leader.</summary>
    public async ValueTask<Error> RegisterAsync(ProducerIdentity transaction, TopicPartition partition, CancellationToken cancellationToken)
    {
        TransactionId id = IdOf(transaction);
        if (log.Newest.TryGet(id.Producer, out TransactionImage? known) && known.MayWrite(id, partition))
        {
            return default;
        }

        return await RegisterAsync(new TransactionChange.Register(id, [partition]), cancellationToken);
    }

    /// <summary>Returns null if this node knows no transactional id of the producer.</summary>
    public string? FindTransactionalId(ProducerId producer) => log.Newest.TryGet(producer, out TransactionImage? known) ? known.Name : null;

    public async ValueTask<bool> ReportAsync(ProducerIdentity transaction, TopicPartition partition)
    {
        TransactionId id = IdOf(transaction);
        return (
                log.Newest.TryGet(id.Producer, out TransactionImage? known)
                && known.State == TransactionState.Ongoing
                && known.MayWrite(id, partition)
            ) || (await log.ApplyAsync(new TransactionChange.Register(id, [partition]))).IsOk;
    }

    public async ValueTask<Error> CheckAsync(TransactionReference transaction, CancellationToken cancellationToken)
    {
        Error known = Check(transaction);
        return known.Code is ErrorCode.None or ErrorCode.ConcurrentTransactions ? default
            : await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure // reject only after a quorum read
            : Check(transaction) is var now && now.Code == ErrorCode.ConcurrentTransactions ? default
            : now;
    }

    public async ValueTask<Result<TransactionImage?>> HeartbeatAsync(ProducerIdentity producer, CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        if (
            !image.Transactions.TryGet(producer.Id, out TransactionImage? known)
            && await environment.CatchUpAsync(cancellationToken) is { } unsure
        )
        {
            return unsure;
        }

        if (known is null && !metadata.Image.Transactions.TryGet(producer.Id, out known))
        {
            return producer.Id.IsNone || !metadata.Image.MayHaveIssued(producer.Id)
                ? new Error(ErrorCode.UnknownProducer, $"producer id {producer.Id} was never issued")
                : (TransactionImage?)null;
        }

        // Persist heartbeats only a few times per session timeout, however often the client sends them.
        UnixMillis now = UnixMillis.From(Time);
        if (
            known.Current == IdOf(producer)
            && (
                known.State != TransactionState.Ongoing
                || now.Value - known.LastHeartbeat.Value < options.SessionTimeout.TotalMilliseconds / 10
            )
        )
        {
            return known;
        }

        Result<TransactionImage> heard = await log.ApplyAsync(new TransactionChange.RecordHeartbeat(IdOf(producer)))
            .UnlessCancelledAsync(cancellationToken);
        return heard.IsOk ? heard.Value : heard.Error;
    }

    public async ValueTask<Result<TransactionImage>> CancelAsync(string transactionalId, CancellationToken cancellationToken)
    {
        if (await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        return !log.Newest.TryGet(transactionalId, out TransactionImage? known) ? Unknown(transactionalId)
            : !known.IsOpen && known.State != TransactionState.Ready
                ? new Error(ErrorCode.TransactionEnded, $"no transaction of {transactionalId} is open")
            : known.IsEnding ? await FinishAsync(known, cancellationToken)
            : await EndAsync(known.Current, TransactionEnd.Cancelled, cancellationToken);
    }

    public async ValueTask<Result<TransactionRegistry>> ListAsync(CancellationToken cancellationToken) =>
        await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure : log.Newest;

    public async Task CloseAsync()
    {
        stopping.Cancel();
        await keeping;
    }

    private ValueTask<Result<TransactionImage>> EndAsync(TransactionId id, TransactionEnd how, CancellationToken cancellationToken) =>
        EndAsync(new TransactionChange.End(id, how), cancellationToken);

    private async ValueTask<Result<TransactionImage>> EndAsync(TransactionChange.End end, CancellationToken cancellationToken)
    {
        long started = Time.GetTimestamp();
        Result<TransactionImage> ended = await ApplyAfterEndAsync(end, end.Id.Producer, options.EndWait, cancellationToken);
        if (!ended.IsOk)
        {
            return ended;
        }

        environment.Metrics.Transactions.Ended(end.How, Time.GetElapsedTime(started));
        return ended.Value.IsEnding && ended.Value.Ended == end.Id ? await FinishAsync(ended.Value, cancellationToken) : ended;
    }

    private async ValueTask<Error> RegisterAsync(TransactionChange.Register register, CancellationToken cancellationToken) =>
        (await ApplyAfterEndAsync(register, register.Id.Producer, WriteWait, cancellationToken)).Error;

    /// <summary>Applies a change. If the producer's previous transaction is still completing, waits for it and retries.</summary>
    private async ValueTask<Result<TransactionImage>> ApplyAfterEndAsync(
        TransactionChange change,
        ProducerId producer,
        TimeSpan atMost,
        CancellationToken cancellationToken
    )
    {
        long started = Time.GetTimestamp();
        Result<TransactionImage> applied;
        do
        {
            applied = await log.ApplyAsync(change).UnlessCancelledAsync(cancellationToken);
        } while (
            applied.Error.Code == ErrorCode.ConcurrentTransactions
            && await log.Ends.WaitAsync(producer, atMost - Time.GetElapsedTime(started), cancellationToken)
        );

        return applied;
    }

    /// <summary>
    /// Waits a limited time for all markers. The outcome is already final, and remaining markers are written in the background.
    /// </summary>
    private async ValueTask<TransactionImage> FinishAsync(TransactionImage ending, CancellationToken cancellationToken)
    {
        Invariant.Check(markers is not null, "transactions end once the partitions can be reached");
        try
        {
            await markers.WriteAsync(ending).WithinAsync(options.EndWait, Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // a partition without a leader gets its marker later
        }

        return ending;
    }

    private Error Check(TransactionReference transaction) =>
        !log.Newest.TryGet(transaction.TransactionalId, out TransactionImage? known)
            ? Unknown(transaction.TransactionalId)
            : CheckName(transaction) ?? known.CheckUse(IdOf(transaction.Producer)) ?? default;

    /// <summary>Returns an error if the transactional id is invalid or the producer belongs to another one.</summary>
    private Error? CheckName(TransactionReference transaction) =>
        TransactionName.Validate(transaction.TransactionalId) is { } wrong ? wrong
        : log.Newest.TryGet(transaction.Producer.Id, out TransactionImage? known) && known.Name != transaction.TransactionalId
            ? WrongProducer(transaction)
        : null;

    /// <summary>
    /// Callers are authorized for the transactional id, but a proposed change names only the producer. A producer that this node does not
    /// know is therefore never proposed: by the time the change is applied, it may belong to another tenant's transaction.
    /// </summary>
    private async ValueTask<Error?> VerifyNameAsync(TransactionReference transaction, CancellationToken cancellationToken)
    {
        if (!log.Newest.TryGet(transaction.Producer.Id, out _) && await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        return log.Newest.TryGet(transaction.Producer.Id, out _)
            ? CheckName(transaction)
            : TransactionName.Validate(transaction.TransactionalId) ?? WrongProducer(transaction);
    }

    private static Error WrongProducer(TransactionReference transaction) =>
        new(
            ErrorCode.UnknownTransaction,
            $"producer {transaction.Producer.Id} does not belong to the transactional id {transaction.TransactionalId}; "
                + "use the transactional id, producer id and epoch that begin returned"
        );

    private static Error Unknown(string transactionalId) =>
        new(ErrorCode.UnknownTransaction, $"the transactional id {transactionalId} is unknown or has expired");

    private static TransactionId IdOf(ProducerIdentity producer) => new(producer.Id, producer.Epoch);

    private static ProducerIdentity IdentityOf(TransactionId id) => new(id.Producer, id.Epoch);

    private static string SanitizeHost(string host) =>
        host.Length <= TransactionImage.MaxHostLength && Ascii.IsValid(host) && !host.Any(char.IsControl) ? host : string.Empty;
}
