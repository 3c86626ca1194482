using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Transactions;

/// <summary>How transactions get from one state to the next: the changes of one command, one after the other, each applied or refused by itself.</summary>
internal sealed class TransactionRules(TransactionRegistry before, ProducerId firstFree, UnixMillis at, long version, DeletedTopics deleted)
{
    private readonly TransactionRegistry.Builder transactions = new(before);

    /// <summary>The first producer id that was never given out.</summary>
    public ProducerId NextProducerId { get; private set; } = firstFree;

    public bool HasChanged { get; private set; }

    /// <summary>Partitions that will have to be told how a transaction ended, because their topics are deleted now.</summary>
    public List<MissedMarker> Missed { get; } = [];

    public TransactionRegistry Build() => transactions.Build();

    /// <summary>The state after the change, or as it is when the same was done before; or why it does not fit.</summary>
    public Result<TransactionImage> Apply(TransactionChange change) => change switch
    {
        TransactionChange.Begin begin => Begin(begin),
        TransactionChange.Register register => Register(register),
        TransactionChange.End end => End(end),
        TransactionChange.Complete complete => Complete(complete.Markers),
        TransactionChange.Hear hear => Hear(hear.Id),
        TransactionChange.Expire expire => Expire(expire.Id),
        _ => throw new InvariantViolationException($"change {change.GetType().Name} of a transaction has no rule"),
    };

    /// <summary>The transactional id that has no transaction yet and gets one by the change, and who begins; null when the change opens none.</summary>
    public (string Name, Creator Creator)? OpenedBy(TransactionChange change) => change switch
    {
        TransactionChange.Begin begin => transactions.TryGet(begin.Name, out TransactionImage? known) && known.State != TransactionState.Empty ? null : (begin.Name, begin.Creator),
        TransactionChange.Register register => transactions.TryGet(register.Id.Producer, out TransactionImage? known) && known.State == TransactionState.Empty ? (known.Name, known.Creator) : null,
        _ => null,
    };

    /// <summary>How many of these have a transaction.</summary>
    public int CountOpen(Func<TransactionImage, bool> isCounted) => transactions.Busy.Count(isCounted);

    private Result<TransactionImage> Begin(TransactionChange.Begin begin)
    {
        if (!transactions.TryGet(begin.Name, out TransactionImage? known))
        {
            return Create(begin);
        }

        if (!begin.Exchanges.IsNone && !known.MayExchange(begin.Exchanges))
        {
            return new Error(ErrorCode.InvalidProducerEpoch,
                $"a newer client with the transactional id {known.Name} has fenced producer {begin.Exchanges}; give each running "
                + "client its own id");
        }

        if (known.IsEnding || known.Partitions.Count > 0)
        {
            return new Error(ErrorCode.ConcurrentTransactions, $"the previous transaction of {known.Name} has not completed yet");
        }

        TransactionImage next = Raised(known);
        return next.ProducerId.IsNone
            ? NoProducerId()
            : Put(Opened(Kept(next, begin.Exchanges, KeptIdentity.Exchanged) with { TimeoutMillis = begin.TimeoutMillis, ClientHost = begin.ClientHost, Creator = begin.Creator }, begin.IsOpened));
    }

    private Result<TransactionImage> Create(TransactionChange.Begin begin)
    {
        if (transactions.Count >= TransactionRegistry.MaxCount)
        {
            if (transactions.LongestIdle is not { } idle)
            {
                return new Error(ErrorCode.Overloaded,
                    $"the limit of {TransactionRegistry.MaxCount} open transactions is reached, so {begin.Name} cannot begin one; "
                    + "commit or abort open transactions");
            }

            transactions.Remove(idle);
        }

        ProducerId producer = TakeProducerId();
        return producer.IsNone
            ? NoProducerId()
            : Put(Opened(new() { Name = begin.Name, ProducerId = producer, Epoch = 0, TimeoutMillis = begin.TimeoutMillis, ClientHost = begin.ClientHost, Creator = begin.Creator, LastUsed = at, Version = version }, begin.IsOpened));
    }

    private Result<TransactionImage> Register(TransactionChange.Register register)
    {
        if (!Find(register.Id).TryGet(out TransactionImage? known, out Error unknown))
        {
            return unknown;
        }

        if (known.RefuseUse(register.Id) is { } refused)
        {
            return refused;
        }

        if (register.Opens && (known.State == TransactionState.Ongoing || known.KeptAs == KeptIdentity.Over))
        {
            return new Error(ErrorCode.PreconditionFailed,
                $"transaction {register.Id} of {known.Name} cannot be opened now: its state is {known.State}, and the client's "
                + $"identity is {known.KeptAs}");
        }

        known = known.KeptAs == KeptIdentity.Exchanged ? Kept(known, TransactionId.None, default) : known; // the client has the answer
        List<TopicPartition> added = [.. register.Partitions.Where(partition => !known.IsRegistered(partition))];
        if (added.Count == 0 && known.State == TransactionState.Ongoing)
        {
            return known;
        }

        if (known.Partitions.Count + added.Count > TransactionImage.MaxPartitions)
        {
            return new Error(ErrorCode.InvalidArgument,
                $"transaction {register.Id} of {known.Name} would exceed the limit of {TransactionImage.MaxPartitions} partitions; use "
                + "smaller transactions");
        }

        TopicPartition[] partitions = [.. known.Partitions, .. added];
        Array.Sort(partitions);
        return Put(known with { State = TransactionState.Ongoing, Partitions = partitions, StartedAt = known.StartedAt.IsNone ? at : known.StartedAt });
    }

    private Result<TransactionImage> End(TransactionChange.End end)
    {
        if (!Find(end.Id).TryGet(out TransactionImage? known, out Error unknown))
        {
            return unknown;
        }

        if (end.Id == known.Ended && end.How == TransactionEnd.Committed == (known.EndedAs == TransactionEnd.Committed) && known.EndedAs != TransactionEnd.Replaced)
        {
            return known; // the same once more
        }

        if (known.RefuseUse(end.Id) is { } refused)
        {
            return refused;
        }

        TransactionImage ended = known with { Ended = end.Id, EndedAs = end.How };
        if (known.Partitions.Count == 0)
        {
            TransactionImage next = Raised(ended);
            return next.ProducerId.IsNone ? NoProducerId() : Put(Opened(KeptBeyond(next, end, next.ProducerId != known.ProducerId), isOpened: false));
        }

        short epoch = (short)(known.Epoch + 1);
        ProducerId successor = epoch == TransactionImage.LastEpoch ? TakeProducerId() : ProducerId.None;
        TransactionState state = end.How == TransactionEnd.Committed ? TransactionState.Committing : TransactionState.Aborting;
        return epoch == TransactionImage.LastEpoch && successor.IsNone
            ? NoProducerId()
            : Put(KeptBeyond(ended, end, !successor.IsNone) with
            {
                State = state,
                Epoch = epoch,
                Successor = successor,
                GoesOn = end.GoesOn && successor.IsNone,
                StartedAt = known.StartedAt.IsNone ? at : known.StartedAt,
                HeardAt = UnixMillis.None,
            });
    }

    /// <summary>Every partition has its marker: the next transaction may write.</summary>
    private Result<TransactionImage> Complete(TransactionId markers)
    {
        if (!Find(markers).TryGet(out TransactionImage? known, out Error unknown))
        {
            return unknown;
        }

        if (!known.IsEnding || known.ProducerId != markers.Producer || known.Epoch != markers.Epoch)
        {
            return new Error(ErrorCode.PreconditionFailed, $"{known.Name} has no transaction that is ended with {markers}");
        }

        if (deleted.Count > 0 && known.Partitions.Any(partition => deleted.Contains(partition.Topic)))
        {
            Missed.AddRange(MissedMarker.Of(known, deleted.Contains));
            known = known with { Partitions = [.. known.Partitions.Where(partition => !deleted.Contains(partition.Topic))] };
        }

        if (known.GoesOn && known.Partitions.Count > 0)
        {
            return Put(known with { State = TransactionState.Ready, StartedAt = UnixMillis.None, GoesOn = false });
        }

        TransactionId next = known.Current;
        return Put(known with { State = TransactionState.Empty, GoesOn = false, Partitions = [], StartedAt = UnixMillis.None, ProducerId = next.Producer, Epoch = next.Epoch, Successor = ProducerId.None });
    }

    private Result<TransactionImage> Hear(TransactionId id)
    {
        if (!Find(id).TryGet(out TransactionImage? known, out Error unknown))
        {
            return unknown;
        }

        return known.RefuseUse(id) is { } refused ? refused : known.State == TransactionState.Ongoing ? Put(known with { HeardAt = at }) : known;
    }

    private Result<TransactionImage> Expire(TransactionId id)
    {
        if (!Find(id).TryGet(out TransactionImage? known, out Error unknown))
        {
            return unknown;
        }

        if (known.State != TransactionState.Empty || known.Current != id)
        {
            return new Error(ErrorCode.PreconditionFailed, $"{known.Name} was used concurrently");
        }

        transactions.Remove(known);
        HasChanged = true;
        return known;
    }

    private Result<TransactionImage> Find(TransactionId id) => transactions.TryGet(id.Producer, out TransactionImage? known)
        ? known
        : new Error(ErrorCode.UnknownTransaction,
            $"no transactional id has the producer id {id.Producer}; the id was never issued or has expired");

    /// <summary>The client goes on, asked for an end like any other, or finds out that others have ended its transaction.</summary>
    private static TransactionImage KeptBeyond(TransactionImage known, TransactionChange.End end, bool isOtherProducer)
    {
        TransactionId client = known.KeptAs == KeptIdentity.Valid ? known.Kept : end.Id;
        return end.KeepsIdentity ? Kept(known, client, isOtherProducer ? KeptIdentity.Over : KeptIdentity.Valid)
            : end.How is TransactionEnd.Committed or TransactionEnd.Aborted ? Kept(known, TransactionId.None, default)
            : Kept(known, client, KeptIdentity.Over);
    }

    private static TransactionImage Kept(TransactionImage known, TransactionId client, KeptIdentity good) => known with { Kept = client, KeptAs = client.IsNone ? KeptIdentity.None : good };

    /// <summary>The same with the next epoch, or with another producer id when there is none; with no producer id when those are used up, too.</summary>
    private TransactionImage Raised(TransactionImage known) => known.Epoch + 1 < TransactionImage.LastEpoch
        ? known with { Epoch = (short)(known.Epoch + 1) }
        : known with { ProducerId = TakeProducerId(), Epoch = 0 };

    private TransactionImage Opened(TransactionImage known, bool isOpened) => known with
    {
        State = isOpened ? TransactionState.Ongoing : TransactionState.Empty,
        StartedAt = isOpened ? at : UnixMillis.None,
        HeardAt = UnixMillis.None,
    };

    private ProducerId TakeProducerId()
    {
        ProducerId taken = NextProducerId;
        if (taken.Value == long.MaxValue)
        {
            return ProducerId.None;
        }

        NextProducerId = new ProducerId(taken.Value + 1);
        return taken;
    }

    private static Error NoProducerId() => new(ErrorCode.InvalidArgument, "the producer ids are exhausted");

    private TransactionImage Put(TransactionImage after)
    {
        TransactionImage stored = after with { Version = version, LastUsed = at > after.LastUsed ? at : after.LastUsed };
        transactions.Put(stored);
        HasChanged = true;
        return stored;
    }
}
