using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Simulation.Clients.Transactions;

/// <summary>
/// Writes to some partitions at once and commits, aborts or leaves it (T2, T3, T5, T6, T7, T10). Requests are repeated until their outcome
/// is known, so late copies of them arrive after the end of their transaction, and ends are asked for again whichever node coordinated the
/// first time.
/// </summary>
internal class TransactionClient(ClientWorld world, int number) : SimulatedClient(world, number, "transaction")
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    protected RecordBatchBuilder Builder { get; } = new();

    private long counter;
    private TransactionReference? following; // as the last end was answered: it begins with its first write
    private (ProducerIdentity Producer, Batch Batch)? aborted; // the first write of the last transaction that was
    private string stuckOn = "nothing";

    /// <summary>Transactions that were committed, as this client was told.</summary>
    public int Committed { get; protected set; }

    public int Aborted { get; private set; }

    public override string ToString() => $"{Process.Name} waits for {stuckOn}";

    protected override async Task WorkAsync()
    {
        bool isProved = false; // after the faults each client commits once more, so that no run proves nothing
        while (!World.IsStopping || !isProved)
        {
            int before = Committed;
            bool isNothingThere = World.Partitions.TrueForAll(World.IsGone); // the answer to a deletion may have been lost
            isProved = World.IsStopping && isNothingThere;
            if (isNothingThere || await BeginAsync() is not { } transaction)
            {
                await PauseAsync(50);
                continue;
            }

            List<Batch> batches = Plan();
            ClientHistory.RecordedCall call = World.History.Transaction(
                Number,
                transaction.Producer.Epoch,
                batches.ConvertAll(static batch => (batch.Partition, batch.First, batch.Count))
            );
            bool isWritten = true;
            foreach (Batch batch in batches)
            {
                isWritten = isWritten && await WriteAsync(transaction.Producer, batch);
                await PauseAsync(5);
            }

            await WriteLateAsync();
            int end = Random.Below(8);
            if (end > 0)
            {
                await EndAsync(transaction, isWritten && end > 2, batches, call);
            }
            else
            {
                Leave();
                Abort(batches, call); // nobody ever asks for a commit; the next begin aborts it, or the time-out
            }

            aborted = Committed > before ? null : (transaction.Producer, batches[0]);
            isProved = World.IsStopping && Committed > before;
            await PauseAsync(40);
        }
    }

    private List<Batch> Plan()
    {
        List<Batch> batches = [];
        for (int i = 1 + Random.Below(3); i > 0; i--)
        {
            TopicPartition partition = Random.Pick(World.Partitions);
            int sequence = batches.Where(batch => batch.Partition == partition).Sum(static batch => batch.Count);
            int count = 1 + Random.Below(3);
            batches.Add(new Batch(partition, MessageValue.Of(Number, counter), count, sequence));
            counter += count;
        }

        return batches;
    }

    /// <summary>
    /// A copy of a write that the network held back until the next transaction (T10): whatever it is answered, nobody may ever read it.
    /// </summary>
    protected virtual async Task WriteLateAsync()
    {
        if (aborted is { } late)
        {
            await PublishAsync(HostFor(late.Batch.Partition), late.Producer, late.Batch);
        }
    }

    /// <summary>The client forgets its open transaction, as after a crash.</summary>
    protected virtual void Leave() { }

    protected virtual async Task<TransactionReference?> BeginAsync()
    {
        if (following is { } next)
        {
            following = null;
            return next;
        }

        string id = Process.Name;
        ClientAnswer<Result<TransactionImage>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Transactions.BeginAsync(new BeginRequest(id, Timeout, "simulated"), CancellationToken.None),
            TimeSpan.FromSeconds(5)
        );
        World.Operations++;
        return answer is { IsKnown: true, Value: { IsOk: true, Value.Current: var current } }
            ? new TransactionReference(id, new ProducerIdentity(current.Producer, current.Epoch))
            : null;
    }

    /// <summary>False when it is certainly not stored, or nobody knows and the transaction is to be aborted.</summary>
    protected virtual async Task<bool> WriteAsync(ProducerIdentity producer, Batch batch)
    {
        for (int tries = 0; tries < 10; tries++)
        {
            int host = HostFor(batch.Partition);
            ClientAnswer<PublishReceipt> answer = await PublishAsync(host, producer, batch);
            if (answer is { IsKnown: true, Value.IsOk: true })
            {
                World.LeaderIs(batch.Partition, host);
                batch.Offset = answer.Value.BaseOffset;
                return true;
            }

            if (answer.IsKnown && !ErrorCodes.IsRetriable(answer.Value.Error.Code))
            {
                return false;
            }

            TryAnotherHost(batch.Partition);
            await PauseAsync(50);
        }

        return false;
    }

    private async Task<ClientAnswer<PublishReceipt>> PublishAsync(int host, ProducerIdentity producer, Batch batch)
    {
        UnixMillis time = UnixMillis.From(Process.Time);
        World.Operations++;
        return await World.Network.CallAsync(
            Process,
            host,
            node =>
                node.Partitions.PublishAsync(
                    new PublishRequest(
                        batch.Partition,
                        MessageValue.Batch(
                            Builder,
                            time,
                            batch.First,
                            batch.Count,
                            producer.Id,
                            producer.Epoch,
                            batch.Sequence,
                            isTransactional: true
                        ),
                        Acks.All
                    )
                ),
            TimeSpan.FromMilliseconds(500)
        );
    }

    /// <summary>Asks until it is known how it ended.</summary>
    protected virtual async Task EndAsync(
        TransactionReference transaction,
        bool isCommit,
        List<Batch> batches,
        ClientHistory.RecordedCall call
    )
    {
        long asked = World.Loop.Now;
        transaction = transaction with { GoesOn = Random.Below(2) > 0 };
        bool isFollowed = Random.Below(4) > 0;
        while (true)
        {
            ClientAnswer<Result<ProducerIdentity>> answer = await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => node.Transactions.EndAsync(transaction, isCommit, CancellationToken.None),
                TimeSpan.FromSeconds(2)
            );
            World.Operations++;
            stuckOn = $"the end of {transaction}: {(answer.IsKnown ? answer.Value.Error.ToString() : "no answer")}";
            following =
                isFollowed && answer is { IsKnown: true, Value.IsOk: true }
                    ? new TransactionReference(transaction.TransactionalId, answer.Value.Value)
                    : null;
            if (answer is { IsKnown: true, Value.IsOk: true } && isCommit)
            {
                Committed++;
                call.Ok(value => ClientHistory.Ended(value, Seen(batches), asked));
                batches.ForEach(batch => World.HistoryOf(batch.Partition).Acknowledge(batch.First, batch.Count, batch.Offset!.Value));
                return;
            }

            if (
                answer.IsKnown
                && (
                    answer.Value.IsOk
                    || answer.Value.Error.Code == ErrorCode.TransactionEnded
                    || (!isCommit && !ErrorCodes.IsRetriable(answer.Value.Error.Code))
                )
            )
            {
                Abort(batches, call); // as asked, or by its time-out
                return;
            }

            if (answer.IsKnown && !ErrorCodes.IsRetriable(answer.Value.Error.Code))
            {
                call.Unknown(); // a late copy of a begin has fenced it; whether before the commit is not said
                return;
            }

            await PauseAsync(50);
        }
    }

    protected void Abort(List<Batch> batches, ClientHistory.RecordedCall call)
    {
        Aborted++;
        call.Refused(new Error(ErrorCode.TransactionEnded, "aborted"));
        batches.ForEach(batch => World.HistoryOf(batch.Partition).Failed(batch.First, batch.Count));
    }

    protected static List<(TopicPartition, long, int, Offset?)> Seen(List<Batch> batches) =>
        batches.ConvertAll(static batch => (batch.Partition, batch.First, batch.Count, batch.Offset));

    protected sealed record Batch(TopicPartition Partition, long First, int Count, int Sequence)
    {
        public Offset? Offset { get; set; }
    }
}
