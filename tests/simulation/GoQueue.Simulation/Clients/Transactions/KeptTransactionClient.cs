using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Simulation.Hosts;

namespace GoQueue.Simulation.Clients.Transactions;

/// <summary>
/// The same as a client of Kafka before version 4 (ADR 0043): it keeps one identity over many transactions, with sequences that go on, and
/// exchanges it when it does not know what became of a write. It has one connection for its transactions and makes another when an answer
/// does not come; what was sent over the old one may still arrive, but not twice and not behind anything later.
/// </summary>
internal sealed class KeptTransactionClient(ClientWorld world, int number) : TransactionClient(world, number)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Dictionary<TopicPartition, int> sequences = [];
    private Connection connection = new(0);
    private ProducerIdentity? identity;
    private bool mustExchange;

    protected override void Leave() => identity = null;

    /// <summary>Its transactions share an identity, so only the connection keeps late writes out.</summary>
    protected override Task WriteLateAsync() => Task.CompletedTask;

    protected override async Task<TransactionReference?> BeginAsync()
    {
        if (identity is { } known && !mustExchange)
        {
            return new TransactionReference(Process.Name, known);
        }

        BeginRequest begin = new(Process.Name, Timeout, "simulated") { Exchanges = identity };
        ClientAnswer<Result<ProducerIdentity>> answer = await AskAsync(session => session.BeginAsync(begin, CancellationToken.None));
        if (answer is { IsKnown: true, Value.IsOk: true })
        {
            (identity, mustExchange) = (answer.Value.Value, false);
            sequences.Clear();
            return new TransactionReference(Process.Name, answer.Value.Value);
        }

        identity = answer is { IsKnown: true, Value.Error.Code: ErrorCode.InvalidProducerEpoch } ? null : identity;
        return null;
    }

    protected override async Task<bool> WriteAsync(ProducerIdentity producer, Batch batch)
    {
        ClientAnswer<Error> registered = await AskAsync(session =>
            session.RegisterAsync(Process.Name, producer, [batch.Partition], CancellationToken.None)
        );
        if (registered is not { IsKnown: true, Value.Code: ErrorCode.None })
        {
            mustExchange |= registered is { IsKnown: true, Value.Code: ErrorCode.UnknownTransaction or ErrorCode.InvalidProducerEpoch };
            return false;
        }

        int sequence = sequences.GetValueOrDefault(batch.Partition);
        UnixMillis time = UnixMillis.From(Process.Time);
        for (int tries = 0; tries < 10; tries++)
        {
            int host = HostFor(batch.Partition);
            ClientAnswer<PublishReceipt> answer = await World.Network.CallAsync(
                Process,
                host,
                node => PublishAsync(node, producer, batch, sequence, time),
                TimeSpan.FromMilliseconds(500)
            );
            World.Operations++;
            if (answer is { IsKnown: true, Value.IsOk: true })
            {
                World.LeaderIs(batch.Partition, host);
                batch.Offset = answer.Value.BaseOffset;
                sequences[batch.Partition] = sequence + batch.Count;
                return true;
            }

            if (answer.IsKnown && !ErrorCodes.IsRetriable(answer.Value.Error.Code))
            {
                break;
            }

            TryAnotherHost(batch.Partition);
            await PauseAsync(50);
        }

        mustExchange = true; // a copy of it may still be under way
        return false;
    }

    protected override async Task EndAsync(
        TransactionReference transaction,
        bool isCommit,
        List<Batch> batches,
        ClientHistory.RecordedCall call
    )
    {
        long asked = World.Loop.Now;
        while (true)
        {
            ClientAnswer<Error> answer = await AskAsync(session =>
                session.EndAsync(Process.Name, transaction.Producer, isCommit, CancellationToken.None)
            );
            switch (answer.IsKnown ? answer.Value.Code : ErrorCode.Timeout)
            {
                case ErrorCode.None when isCommit:
                    Committed++;
                    call.Ok(value => ClientHistory.Ended(value, Seen(batches), asked));
                    batches.ForEach(batch => World.HistoryOf(batch.Partition).Acknowledge(batch.First, batch.Count, batch.Offset!.Value));
                    return;
                case ErrorCode.None or ErrorCode.TransactionEnded:
                    Abort(batches, call);
                    return;
                case ErrorCode.UnknownTransaction:
                    mustExchange = true;
                    Abort(batches, call);
                    return;
                case ErrorCode.InvalidProducerEpoch:
                    identity = null;
                    call.Unknown(); // a late copy of a begin has fenced it; whether before the commit is not said
                    return;
                default:
                    await PauseAsync(50);
                    break;
            }
        }
    }

    private async ValueTask<PublishReceipt> PublishAsync(
        INodeProgram node,
        ProducerIdentity producer,
        Batch batch,
        int sequence,
        UnixMillis time
    )
    {
        Result<ProducerIdentity> open = await KeptTransactions.FindOpenAsync(
            node.Transactions,
            node.LocalReplicas,
            node.Image!.Transactions,
            new TransactionReference(Process.Name, producer),
            batch.Partition,
            CancellationToken.None
        );
        if (!open.TryGet(out ProducerIdentity transaction, out Error refused))
        {
            return new PublishReceipt(refused, Offset.None, UnixMillis.None, 0, Flushed: false);
        }

        using Core.Records.RecordBatchBuilder builder = new();
        SharedBuffer written = MessageValue.Batch(
            builder,
            time,
            batch.First,
            batch.Count,
            transaction.Id,
            transaction.Epoch,
            sequence,
            isTransactional: true
        );
        return await node.Partitions.PublishAsync(new PublishRequest(batch.Partition, written, Acks.All) { Since = producer.Epoch });
    }

    private async Task<ClientAnswer<T>> AskAsync<T>(Func<KeptTransactions, ValueTask<T>> request)
    {
        Connection used = connection;
        // A client sends requests only after the broker has responded to its ApiVersions request.
        if (used.Sent == 0 && !(await SendAsync(used, static _ => ValueTask.FromResult(true))).IsKnown)
        {
            return default;
        }

        return await SendAsync(used, request);
    }

    private async Task<ClientAnswer<T>> SendAsync<T>(Connection used, Func<KeptTransactions, ValueTask<T>> request)
    {
        int order = used.Sent++;
        ClientAnswer<T> answer = await World.Network.CallAsync(Process, used.Host, node => used.ServeAsync(node, order, request), Patience);
        World.Operations++;
        connection = answer.IsKnown ? connection : new Connection(AnyHost());
        return answer;
    }

    /// <summary>To one life of a node.</summary>
    private sealed class Connection(int host)
    {
        private INodeProgram? at;
        private KeptTransactions? session;
        private int next;

        public int Host => host;

        public int Sent { get; set; }

        public async ValueTask<T> ServeAsync<T>(INodeProgram node, int order, Func<KeptTransactions, ValueTask<T>> request)
        {
            if (order < next || (at is not null && !ReferenceEquals(at, node)))
            {
                return await new TaskCompletionSource<T>().Task; // never answered
            }

            next = order + 1;
            at = node;
            session ??= new KeptTransactions(node.Transactions, () => node.Image!);
            return await request(session);
        }
    }
}
