using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Gives messages of one partition up, in transactions one after the other: copies in the dead-letter topic and settlements here. What comes while one is under way shares the next. The transactional
/// id is that of the partition, so whoever leads it next aborts what was left open and fences a leader that does not know that it is deposed.
/// </summary>
internal sealed class DeadLetterLane(TopicPartition partition, DeadLetters letters, ITransactionRequests transactions, IMetadataLog metadata)
{
    public const string TransactionalIdPrefix = TransactionName.OwnPrefix + "dead-letters/";

    /// <summary>Nobody is to wait for long behind a leader that died.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private const int MaxTogether = 100;

    private readonly string name = $"{TransactionalIdPrefix}{partition.Topic}/{partition.Partition}";
    private readonly Lock gate = new();
    private readonly Queue<Move> waiting = new();
    private ProducerIdentity current; // of the open transaction; under the gate
    private bool isMoving;
    private Error whyAborted; // the last one that was; of one mover at a time

    /// <summary>As <see cref="IDeadLetters.MoveAsync"/>.</summary>
    public async Task<Error> MoveAsync(ILeaderPartition source, TopicImage topic, GivenUp messages)
    {
        Move mine = new(source, topic, messages, new(TaskCreationOptions.RunContinuationsAsynchronously));
        bool isFirst;
        lock (gate)
        {
            waiting.Enqueue(mine);
            isFirst = !isMoving;
            isMoving = true;
        }

        if (isFirst)
        {
            _ = MoveAllAsync();
        }

        return await mine.Answer.Task;
    }

    /// <summary>Never fails; when it does not work out, the time-out of the transaction does it.</summary>
    public async Task TakeOverAsync(IReadOnlyList<ProducerIdentity> open)
    {
        if (!metadata.Image.Transactions.TryGet(name, out TransactionImage? known) || known.State != TransactionState.Ongoing)
        {
            return;
        }

        ProducerIdentity left = new(known.ProducerId, known.Epoch);
        lock (gate)
        {
            if (left == current || !open.Contains(left))
            {
                return; // of this leadership
            }
        }

        await transactions.EndAsync(new TransactionReference(name, left), isCommit: false, CancellationToken.None);
    }

    /// <summary>Never fails: whoever waits gets the failure.</summary>
    private async Task MoveAllAsync()
    {
        while (Take() is { Count: > 0 } moves)
        {
            (Error failed, bool hasTarget) = await TryAsync(moves);
            if (failed.Code != ErrorCode.None && hasTarget && moves.Count > 1 && !ErrorCodes.IsRetriable(failed.Code))
            {
                foreach (Move move in moves) // it may be the fault of one
                {
                    move.Answer.SetResult(move.IsSettling ? failed : (await TryAsync([move])).Error);
                }

                continue;
            }

            moves.ForEach(move => move.Answer.SetResult(failed));
        }
    }

    private List<Move> Take()
    {
        List<Move> moves = [];
        lock (gate)
        {
            while (moves.Count < MaxTogether && waiting.TryDequeue(out Move? next))
            {
                moves.Add(next);
            }

            isMoving = moves.Count > 0;
        }

        return moves;
    }

    private async Task<(Error Error, bool HasTarget)> TryAsync(List<Move> moves)
    {
        try
        {
            return (await letters.DemandAsync(moves[0].Topic)).TryGet(out TopicImage? target, out Error refused)
                ? (await InTransactionAsync(moves, target), true)
                : (refused, false);
        }
        catch (Exception failure)
        {
            ErrorCode code = failure is OperationCanceledException or ObjectDisposedException ? ErrorCode.ShuttingDown : ErrorCode.Internal;
            return (new Error(code, failure.Message), true);
        }
    }

    private async Task<Error> InTransactionAsync(List<Move> moves, TopicImage target)
    {
        Result<TransactionImage> begun = await transactions.BeginAsync(new BeginRequest(name, Timeout, string.Empty) { IsOwn = true }, CancellationToken.None);
        if (!begun.TryGet(out TransactionImage? image, out Error refused))
        {
            return refused.Code == ErrorCode.ConcurrentTransactions && ErrorCodes.IsRetriable(whyAborted.Code) ? whyAborted : refused; // the same keeps it from ending
        }

        TransactionReference transaction = new(name, new ProducerIdentity(image.ProducerId, image.Epoch));
        lock (gate)
        {
            current = transaction.Producer;
        }

        // Both partitions at once, instead of each by its leader.
        Error failed = await transactions.RegisterAsync(transaction, [partition, DeadLetters.PartitionFor(partition, target)], CancellationToken.None);
        for (int i = 0; failed.Code == ErrorCode.None && i < moves.Count; i++)
        {
            Move move = moves[i];
            failed = await letters.CopyAsync(move.Source, move.Topic, target, move.Messages, transaction.Producer);
        }

        if (failed.Code != ErrorCode.None)
        {
            whyAborted = failed;
            Task aborting = AbortAsync(transaction);
            if (!ErrorCodes.IsRetriable(failed.Code))
            {
                await aborting; // else a partition that had no room for a letter may have none for the end: the next transaction waits for that
            }

            return failed;
        }

        Error[] settled = await Task.WhenAll(moves.Select(move => move.SettleAsync(transaction.Producer)));
        failed = Array.Find(settled, static one => one.Code != ErrorCode.None);

        Result<ProducerIdentity> ended = await transactions.EndAsync(transaction, isCommit: failed.Code == ErrorCode.None, CancellationToken.None);
        return failed.Code == ErrorCode.None ? ended.Error : failed;
    }

    /// <summary>Never fails: its time-out does the same.</summary>
    private async Task AbortAsync(TransactionReference transaction)
    {
        try
        {
            await transactions.EndAsync(transaction, isCommit: false, CancellationToken.None);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // this node stops
        }
    }

    private sealed record Move(ILeaderPartition Source, TopicImage Topic, GivenUp Messages, TaskCompletionSource<Error> Answer)
    {
        /// <summary>What becomes of them is up to the transaction.</summary>
        public bool IsSettling { get; private set; }

        public async Task<Error> SettleAsync(ProducerIdentity transaction)
        {
            IsSettling = true;
            return await Messages.SettleAsync(transaction);
        }
    }
}
