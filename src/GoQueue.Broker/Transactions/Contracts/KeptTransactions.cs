using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Tracks, per connection, the transactions of clients that keep one producer id and epoch across transactions, as Kafka clients before
/// version 4 do (ADR 0043). Their requests do not identify the transaction, so a delayed retry could affect the next one. A transaction is
/// therefore bound to the connection that opened it. Other connections get UnknownProducer, which makes the client abort and reinitialize.
/// Requests must be sequential.
/// </summary>
public sealed class KeptTransactions(ITransactionRequests transactions)
{
    /// <summary>Maximum transactional ids per connection.</summary>
    private const int MaxClients = 1000;

    private readonly Dictionary<string, Client> clients = new(StringComparer.Ordinal);

    /// <summary>As <see cref="ITransactionRequests.BeginAsync"/>; the transaction is opened later.</summary>
    public async ValueTask<Result<ProducerIdentity>> BeginAsync(BeginRequest request, CancellationToken cancellationToken)
    {
        clients.Remove(request.TransactionalId);
        if (
            !(await transactions.BeginAsync(request with { IsOpened = false }, cancellationToken)).TryGet(
                out TransactionImage? begun,
                out Error error
            )
        )
        {
            return error;
        }

        ProducerIdentity identity = IdentityOf(begun.Current);
        Remember(request.TransactionalId, new Client(identity, identity, IsOpen: false));
        return identity;
    }

    /// <summary>
    /// Registers upcoming writes or offset commits, opening the transaction if needed. Errors: UnknownProducer (abort and reinitialize),
    /// InvalidProducerEpoch (fenced), ConcurrentTransactions.
    /// </summary>
    public async ValueTask<Error> RegisterAsync(
        string transactionalId,
        ProducerIdentity identity,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        if (!(await FindAsync(transactionalId, identity, cancellationToken)).TryGet(out Client client, out Error refused))
        {
            return refused;
        }

        if (client.IsOpen && partitions.Count == 0)
        {
            return default;
        }

        TransactionReference transaction = new(transactionalId, client.Transaction) { Opens = !client.IsOpen };
        Error error = await transactions.RegisterAsync(transaction, partitions, cancellationToken);
        if (error.Code == ErrorCode.None)
        {
            Remember(transactionalId, client with { IsOpen = true });
        }

        return ToClientError(transactionalId, error);
    }

    /// <summary>Commits or aborts. Errors: those of <c>RegisterAsync</c>, and OutcomeUnknown.</summary>
    public async ValueTask<Error> EndAsync(
        string transactionalId,
        ProducerIdentity identity,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        if (!clients.TryGetValue(transactionalId, out Client client) || client.Identity != identity || !client.IsOpen)
        {
            return await HandleRetriedEndAsync(transactionalId, identity, isCommit, cancellationToken);
        }

        Result<ProducerIdentity> ended = await transactions.EndAsync(
            new TransactionReference(transactionalId, client.Transaction) { KeepsIdentity = true },
            isCommit,
            cancellationToken
        );
        if (ended.IsOk)
        {
            Remember(transactionalId, new Client(identity, ended.Value, IsOpen: false));
        }

        return ToClientError(transactionalId, ended.Error);
    }

    /// <summary>
    /// Resolves a client's identity to its open transaction. A given partition must already be registered, so that a delayed write cannot
    /// open a transaction. Errors: TransactionEnded, and those of the metadata log.
    /// </summary>
    /// <param name="here">The local registry. A quorum read precedes any rejection.</param>
    public static async ValueTask<Result<ProducerIdentity>> FindOpenAsync(
        ITransactionRequests transactions,
        TransactionRegistry here,
        TransactionReference client,
        TopicPartition? partition,
        CancellationToken cancellationToken
    )
    {
        if (FindOpen(here, client, partition) is { } known)
        {
            return known;
        }

        return !(await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out Error unsure) ? unsure
            : FindOpen(all, client, partition) is { } found ? found
            : new Error(ErrorCode.TransactionEnded, $"producer {client.Producer.Id} has no open transaction that allows this");
    }

    /// <summary>Resolves the open transaction from the given registry only, or returns null.</summary>
    public static ProducerIdentity? FindOpen(TransactionRegistry here, TransactionReference client, TopicPartition? partition) =>
        here.TryGet(client.Producer.Id, out TransactionImage? known)
        && known.Name == client.TransactionalId // the caller was authorized for this name, not for the producer id
        && known.State == TransactionState.Ongoing
        && known.Resolve(new TransactionId(client.Producer.Id, client.Producer.Epoch)) == known.Current
        && (partition is not { } one || known.IsRegistered(one))
            ? IdentityOf(known.Current)
            : null;

    /// <summary>
    /// Handles a retried or delayed end request when no transaction is open on this connection. Aborts one that is open on another
    /// connection before telling the client to abort, so that an in-flight copy of the request cannot still commit it.
    /// </summary>
    private async ValueTask<Error> HandleRetriedEndAsync(
        string transactionalId,
        ProducerIdentity identity,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        if (!(await LookUpAsync(transactionalId, identity, cancellationToken)).TryGet(out TransactionImage? known, out Error error))
        {
            return error;
        }

        if (known.State == TransactionState.Ongoing)
        {
            Error failed = (await transactions.CancelAsync(transactionalId, cancellationToken)).Error;
            return failed.Code is ErrorCode.None or ErrorCode.TransactionEnded
                ? await HandleRetriedEndAsync(transactionalId, identity, isCommit, cancellationToken)
                : failed;
        }

        if (!isCommit)
        {
            return default;
        }

        return known.EndedAs != TransactionEnd.Committed
            ? MustExchange(transactionalId)
            // waits for the markers, as the original request did
            : (
                await transactions.EndAsync(new TransactionReference(transactionalId, IdentityOf(known.Ended)), isCommit, cancellationToken)
            ).Error;
    }

    private async ValueTask<Result<Client>> FindAsync(
        string transactionalId,
        ProducerIdentity identity,
        CancellationToken cancellationToken
    )
    {
        if (clients.TryGetValue(transactionalId, out Client client) && client.Identity == identity)
        {
            return client;
        }

        return !(await LookUpAsync(transactionalId, identity, cancellationToken)).TryGet(out TransactionImage? known, out Error error)
                ? error
            : known.State == TransactionState.Ongoing ? MustExchange(transactionalId)
            : new Client(identity, IdentityOf(known.Current), IsOpen: false);
    }

    /// <summary>Looks up a client that is unknown on this connection.</summary>
    private async ValueTask<Result<TransactionImage>> LookUpAsync(
        string transactionalId,
        ProducerIdentity identity,
        CancellationToken cancellationToken
    )
    {
        if (!(await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out Error unsure))
        {
            return unsure;
        }

        TransactionId client = new(identity.Id, identity.Epoch);
        return !all.TryGet(transactionalId, out TransactionImage? known) ? MustExchange(transactionalId)
            : !known.MayExchange(client)
                ? new Error(
                    ErrorCode.InvalidProducerEpoch,
                    $"this producer was fenced by a newer client with the transactional id {transactionalId}; give each running client its "
                        + "own id"
                )
            : known.Resolve(client) != known.Current ? MustExchange(transactionalId)
            : known;
    }

    private Error ToClientError(string transactionalId, Error error)
    {
        if (error.Code is not (ErrorCode.PreconditionFailed or ErrorCode.TransactionEnded or ErrorCode.UnknownTransaction))
        {
            return error;
        }

        clients.Remove(transactionalId);
        return MustExchange(transactionalId);
    }

    private void Remember(string transactionalId, Client client)
    {
        if (clients.Count >= MaxClients && !clients.ContainsKey(transactionalId))
        {
            clients.Clear(); // evicted clients must reinitialize
        }

        clients[transactionalId] = client;
    }

    private static Error MustExchange(string transactionalId) =>
        new(
            ErrorCode.UnknownProducer,
            $"the transaction of {transactionalId} has ended or was opened on another connection; abort it and initialize the producer "
                + "again"
        );

    private static ProducerIdentity IdentityOf(TransactionId id) => new(id.Producer, id.Epoch);

    /// <param name="Identity">The identity that the client keeps across transactions.</param>
    /// <param name="Transaction">The identity of the open or next transaction.</param>
    private readonly record struct Client(ProducerIdentity Identity, ProducerIdentity Transaction, bool IsOpen);
}
