using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Serves one connection of clients that keep one producer id and epoch across transactions, as Kafka clients before version 4 do. Any
/// connection can continue or end a transaction. An end request does not identify its transaction, however, so a request that could be a
/// delayed one fails once with ConcurrentTransactions: only a client that still uses the connection retries (ADR 0043). Requests must be
/// sequential.
/// </summary>
/// <param name="image">Returns this node's latest metadata.</param>
public sealed class KeptTransactions(ITransactionRequests transactions, Func<MetadataImage> image)
{
    /// <summary>Maximum transactional ids remembered per connection.</summary>
    private const int MaxClients = 1000;

    /// <summary>For each transactional id, the last transaction that was open when this connection got a response.</summary>
    private readonly Dictionary<string, TransactionId> seen = new(StringComparer.Ordinal);
    private readonly long connectedAtVersion = image().Transactions.Version;

    /// <summary>As <see cref="ITransactionRequests.BeginAsync"/>; the transaction is opened later.</summary>
    public async ValueTask<Result<ProducerIdentity>> BeginAsync(BeginRequest request, CancellationToken cancellationToken)
    {
        Result<TransactionImage> begun = await transactions.BeginAsync(request with { IsOpened = false }, cancellationToken);
        return begun.IsOk ? IdentityOf(begun.Value.Current) : begun.Error;
    }

    /// <summary>
    /// Registers upcoming writes or offset commits, opening the transaction if needed. Errors: UnknownTransaction (wrong producer id),
    /// InvalidProducerEpoch (fenced or timed out), ConcurrentTransactions.
    /// </summary>
    public async ValueTask<Error> RegisterAsync(
        string transactionalId,
        ProducerIdentity identity,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        TransactionReference client = new(transactionalId, identity);
        if (
            Find(image().Transactions, client).TryGet(out TransactionImage? known, out Error error)
            && (known.State != TransactionState.Ongoing || HasSeen(known))
        )
        {
            error = await RegisterAsync(known, partitions, cancellationToken);
            if (!IsStale(error))
            {
                return error;
            }
        }

        return
            (await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out error)
            && Find(all, client).TryGet(out known, out error)
            ? RetryIfStale(await RegisterAsync(known, partitions, cancellationToken))
            : error;
    }

    /// <summary>
    /// Commits or aborts. Errors: those of <c>RegisterAsync</c>, TransactionEnded (no transaction is open, and the request is not a retry),
    /// OutcomeUnknown.
    /// </summary>
    public async ValueTask<Error> EndAsync(
        string transactionalId,
        ProducerIdentity identity,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        TransactionReference client = new(transactionalId, identity);
        if (Find(image().Transactions, client).TryGet(out TransactionImage? known, out Error error) && HasSeen(known))
        {
            error = await EndAsync(client, known.Current, isCommit, cancellationToken);
            if (!IsStale(error))
            {
                return error;
            }
        }

        if (!(await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out error))
        {
            return error;
        }

        if (all.TryGet(transactionalId, out known) && IsRetry(known, identity, isCommit))
        {
            // Waits for the markers, as the original request did.
            return RetryIfStale(await EndAsync(client, known.Ended, isCommit, cancellationToken));
        }

        if (!Find(all, client).TryGet(out known, out error))
        {
            return error;
        }

        if (known.State != TransactionState.Ongoing)
        {
            return NotOpen(client);
        }

        bool hasPredecessor = known.KeptAs == KeptIdentity.Valid;
        if (hasPredecessor && !HasSeen(known) && known.Version > connectedAtVersion)
        {
            Remember(known);
            return Concurrent(transactionalId);
        }

        return RetryIfStale(await EndAsync(client, known.Current, isCommit, cancellationToken));
    }

    /// <summary>
    /// Resolves a client's identity to its open transaction. A given partition must already be registered, so that a delayed write cannot
    /// open a transaction. Errors: UnknownTransaction, InvalidProducerEpoch, TransactionEnded, and those of the metadata log.
    /// </summary>
    /// <param name="here">
    /// The local registry, which can still show the client's previous transaction as open. It is used only if the partition confirms that
    /// the transaction has no marker. Otherwise a quorum read decides.
    /// </param>
    public static async ValueTask<Result<ProducerIdentity>> FindOpenAsync(
        ITransactionRequests transactions,
        ILocalReplicas replicas,
        TransactionRegistry here,
        TransactionReference client,
        TopicPartition? partition,
        CancellationToken cancellationToken
    )
    {
        if (partition is { } written && FindOpen(here, client, written) is { } known && replicas.HasOpenTransaction(written, known))
        {
            return known;
        }

        return !(await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out Error error) ? error
            : FindOpen(all, client, partition) is { } found ? found
            : Find(all, client).TryGet(out _, out error) ? NotOpen(client)
            : error;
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

    private async ValueTask<Error> RegisterAsync(
        TransactionImage known,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        TransactionReference transaction = new(known.Name, IdentityOf(known.Current)) { Opens = known.State != TransactionState.Ongoing };
        Error error =
            transaction.Opens || partitions.Count > 0
                ? await transactions.RegisterAsync(transaction, partitions, cancellationToken)
                : default;
        if (error.Code == ErrorCode.None)
        {
            Remember(known);
        }

        return error;
    }

    private async ValueTask<Error> EndAsync(
        TransactionReference client,
        TransactionId transaction,
        bool isCommit,
        CancellationToken cancellationToken
    )
    {
        TransactionReference reference = new(client.TransactionalId, IdentityOf(transaction)) { KeepsIdentity = true };
        Result<ProducerIdentity> ended = await transactions.EndAsync(reference, isCommit, cancellationToken);

        // If a later transaction is already open, this node's metadata was stale, and the request may refer to that transaction.
        return ended.IsOk && FindOpen(image().Transactions, client, null) is not null ? Concurrent(client.TransactionalId) : ended.Error;
    }

    /// <summary>Finds the transactional id, and checks that the client is its current producer.</summary>
    private static Result<TransactionImage> Find(TransactionRegistry registry, TransactionReference client)
    {
        (string id, ProducerIdentity producer) = client;
        if (!registry.TryGet(id, out TransactionImage? known) || known.Current.Producer != producer.Id)
        {
            return new Error(ErrorCode.UnknownTransaction, $"producer {producer.Id} does not belong to the transactional id {id}");
        }

        TransactionId expected = known.KeptAs == KeptIdentity.Valid ? known.Kept : known.Current;
        return known.KeptAs != KeptIdentity.Over && producer.Epoch == expected.Epoch
            ? known
            : new Error(
                ErrorCode.InvalidProducerEpoch,
                $"the producer of {id} is fenced: a newer client has the same transactional id, or the broker aborted the transaction"
            );
    }

    private static bool IsRetry(TransactionImage known, ProducerIdentity client, bool isCommit) =>
        known is { State: not TransactionState.Ongoing, KeptAs: KeptIdentity.Valid or KeptIdentity.Over }
        && IdentityOf(known.Kept) == client
        && known.EndedAs == (isCommit ? TransactionEnd.Committed : TransactionEnd.Aborted);

    private bool HasSeen(TransactionImage known) => seen.TryGetValue(known.Name, out TransactionId last) && last == known.Current;

    private void Remember(TransactionImage known)
    {
        if (seen.Count >= MaxClients && !seen.ContainsKey(known.Name))
        {
            seen.Clear(); // costs each client at most one retry
        }

        seen[known.Name] = known.Current;
    }

    /// <summary>Whether the transaction changed after it was looked up.</summary>
    private static bool IsStale(Error error) =>
        error.Code
            is ErrorCode.PreconditionFailed
                or ErrorCode.TransactionEnded
                or ErrorCode.InvalidProducerEpoch
                or ErrorCode.UnknownTransaction;

    private static Error RetryIfStale(Error error) => IsStale(error) ? error with { Code = ErrorCode.ConcurrentTransactions } : error;

    private static Error Concurrent(string transactionalId) =>
        new(ErrorCode.ConcurrentTransactions, $"another connection has changed the transaction of {transactionalId}; retry the request");

    private static Error NotOpen(TransactionReference client) =>
        new(ErrorCode.TransactionEnded, $"producer {client.Producer.Id} has no open transaction that allows this request");

    private static ProducerIdentity IdentityOf(TransactionId id) => new(id.Producer, id.Epoch);
}
