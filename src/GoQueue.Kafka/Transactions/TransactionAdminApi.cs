using System.Text.RegularExpressions;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Transactions;

/// <summary>Lists and describes transactions (KIP-664).</summary>
internal sealed class TransactionAdminApi(IKafkaBroker broker, IKafkaClient client, ClientNames names, TimeProvider time)
{
    private static readonly string[] KafkaStates =
    [
        "Empty",
        "Ongoing",
        "PrepareCommit",
        "PrepareAbort",
        "CompleteCommit",
        "CompleteAbort",
        "Dead",
        "PrepareEpochFence",
    ];

    /// <summary>Lists only the transactional IDs that this node coordinates, because clients concatenate the lists of all nodes.</summary>
    public async ValueTask ListAsync(
        ListTransactionsRequest request,
        ResponseWriter to,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        if (!(await broker.Transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? registry, out Error error))
        {
            new ListTransactionsResponse { Error = error.Code.ToTransactionError() }.Write(to);
            return;
        }

        Regex? pattern = null;
        if (request.Pattern is { Length: > 0 } && !TopicRegex.Compile(request.Pattern).TryGet(out pattern, out _))
        {
            new ListTransactionsResponse { Error = KafkaError.InvalidRegularExpression }.Write(to);
            return;
        }

        HashSet<string> states = [.. request.States];
        HashSet<long> producers = [.. request.Producers];
        long now = UnixMillis.From(time).Value;
        int self = nodes.NumberOf(broker.Self);
        IEnumerable<ListTransactionsResponse.Transaction> transactions =
            from transaction in registry.All
            where client.IsVisible(ResourceKind.Transaction, transaction.Name)
            where request.LongerThanMillis < 0 || (transaction.IsOpen && now - transaction.StartedAt.Value > request.LongerThanMillis)
            let entry = new ListTransactionsResponse.Transaction
            {
                TransactionalId = EscapedTransactionalId.ToId(names.ToExternal(transaction.Name)),
                Producer = IdentityOf(transaction).Producer.Value,
                State = StateOf(transaction),
            }
            where (states.Count == 0 || states.Contains(entry.State)) && (producers.Count == 0 || producers.Contains(entry.Producer))
            where pattern?.IsMatch(entry.TransactionalId) != false
            where nodes.CoordinatorOf(entry.TransactionalId)?.Number == self
            select entry;
        new ListTransactionsResponse { UnknownStates = [.. states.Except(KafkaStates)], Transactions = [.. transactions] }.Write(to);
    }

    public async ValueTask DescribeAsync(DescribeTransactionsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        Result<TransactionRegistry> registry = await broker.Transactions.ListAsync(cancellationToken);
        new DescribeTransactionsResponse
        {
            Transactions = [.. request.TransactionalIds.Distinct().Select(id => Describe(id, registry))],
        }.Write(to);
    }

    private DescribeTransactionsResponse.Transaction Describe(string id, Result<TransactionRegistry> registry)
    {
        string name = EscapedTransactionalId.Of(id, names.ToInternal);
        if (registry.IsOk && !registry.Value.TryGet(name, out _) && TransactionName.IsInternal(names.ToInternal(id)))
        {
            name = names.ToInternal(id); // a transaction of the brokers, as it is listed
        }

        if (client.Authorize(AccessActions.Describe, ResourceKind.Transaction, name) is not null)
        {
            return new() { TransactionalId = id, Error = KafkaError.TransactionalIdAuthorizationFailed };
        }

        if (!registry.IsOk)
        {
            return new() { TransactionalId = id, Error = registry.Error.Code.ToTransactionError() };
        }

        if (!registry.Value.TryGet(name, out TransactionImage? transaction))
        {
            return new() { TransactionalId = id, Error = KafkaError.TransactionalIdNotFound };
        }

        TransactionId identity = IdentityOf(transaction);
        return new()
        {
            TransactionalId = id,
            State = StateOf(transaction),
            TimeoutMillis = transaction.TimeoutMillis,
            StartedAt = transaction.StartedAt.Value,
            Producer = identity.Producer.Value,
            Epoch = identity.Epoch,
            Topics = transaction.IsOpen ? [.. VisibleTopicsOf(transaction)] : [],
        };
    }

    private IEnumerable<DescribeTransactionsResponse.Topic> VisibleTopicsOf(TransactionImage transaction)
    {
        foreach (IGrouping<TopicId, TopicPartition> topic in transaction.Partitions.GroupBy(static partition => partition.Topic))
        {
            if (names.IsTopicVisible(topic.Key, out string name))
            {
                yield return new() { Name = name, Partitions = [.. topic.Select(static partition => partition.Partition.Value)] };
            }
        }
    }

    /// <summary>Returns the producer ID and epoch that the producer itself uses.</summary>
    private static TransactionId IdentityOf(TransactionImage transaction) =>
        transaction.KeptAs == KeptIdentity.Valid ? transaction.Kept : transaction.Current;

    private static string StateOf(TransactionImage transaction) =>
        (transaction.State, transaction.EndedAs) switch
        {
            (TransactionState.Ongoing, _) => "Ongoing",
            (TransactionState.Committing, _) => "PrepareCommit",
            (TransactionState.Aborting, _) => "PrepareAbort",
            (_, TransactionEnd.Committed) => "CompleteCommit",
            (_, TransactionEnd.Aborted or TransactionEnd.TimedOut or TransactionEnd.Cancelled) => "CompleteAbort",
            _ => "Empty",
        };
}
