using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Transactions;

/// <summary>A transactional id and its transaction, as the metadata log knows it. Immutable.</summary>
/// <remarks>
/// <code>
/// Empty      --begin, register--> Ongoing
/// Ongoing    --commit-----------> Committing (Empty at once when it has no partition)
/// Ongoing    --abort------------> Aborting   (the same)
/// Committing, Aborting --complete--> Empty, or Ready when the client goes on
/// Ready      --register---------> Ongoing    (its leader says so a moment after the first write)
/// Ready      --commit, abort----> Committing, Aborting
/// </code>
/// Every end raises the epoch, and so does a client that begins anew. <see cref="TransactionRules"/> writes every next state.
/// </remarks>
public sealed record TransactionImage
{
    /// <summary>In one transaction.</summary>
    public const int MaxPartitions = 10_000;

    /// <summary>The first epoch that no transaction has: it only fences the one before, and the next transaction has a new producer id (T3).</summary>
    public const short LastEpoch = short.MaxValue;

    public const int MaxHostLength = 253;

    public const int MinTimeoutMillis = 1000;

    public const int MaxTimeoutMillis = 15 * 60 * 1000;

    /// <summary>The transactional id: whoever begins with the same one fences who had it before.</summary>
    public required string Name { get; init; }

    public required ProducerId ProducerId { get; init; }

    /// <summary>Of the open transaction; else of the next one, and of the markers of the one that is being ended.</summary>
    public required short Epoch { get; init; }

    public required int TimeoutMillis { get; init; }

    public TransactionState State { get; init; }

    /// <summary>Those that the transaction wrote to or may write to without asking, in order; of one that is being ended, those that are to know how.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];

    /// <summary>Of one that is being ended: the next may write to the same partitions without asking (T4). They stay here until that has ended, so whatever a leader takes gets its marker.</summary>
    public bool GoesOn { get; init; }

    /// <summary>None while no transaction is open or being ended.</summary>
    public UnixMillis StartedAt { get; init; } = UnixMillis.None;

    /// <summary>When the producer of the open transaction was last heard of; none when it sends no heartbeats, and nobody expects them.</summary>
    public UnixMillis HeardAt { get; init; } = UnixMillis.None;

    /// <summary>Where the client runs that began; empty when nobody knows.</summary>
    public string ClientHost { get; init; } = string.Empty;

    /// <summary>Whose client began last with the transactional id.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>When it last changed, by the clock of who wanted it.</summary>
    public required UnixMillis LastUsed { get; init; }

    /// <summary>One more than the log position of its last change.</summary>
    public required long Version { get; init; }

    /// <summary>The producer id that follows when the markers of the last epoch are written (T3); else none.</summary>
    public ProducerId Successor { get; init; } = ProducerId.None;

    /// <summary>The transaction that ended last, and how: repeating the same end is answered like the first time.</summary>
    public TransactionId Ended { get; init; } = TransactionId.None;

    public TransactionEnd EndedAs { get; init; }

    /// <summary>The identity that a client goes on with whatever the epoch is; none for others.</summary>
    public TransactionId Kept { get; init; } = TransactionId.None;

    public KeptIdentity KeptAs { get; init; }

    /// <summary>The open transaction, or the next one.</summary>
    public TransactionId Current => Successor.IsNone ? new(ProducerId, Epoch) : new(Successor, 0);

    public bool IsOpen => State is TransactionState.Ongoing || IsEnding;

    public bool IsEnding => State is TransactionState.Committing or TransactionState.Aborting;

    public bool IsRegistered(TopicPartition partition) => PlaceOf(partition) >= 0;

    /// <summary>Whether the partition will get the marker of that transaction, so that its leader need not ask.</summary>
    public bool MayWrite(TransactionId id, TopicPartition partition) => id == Current && (GoesOn || State is TransactionState.Ongoing or TransactionState.Ready) && IsRegistered(partition);

    /// <summary>Which transaction a client means that keeps its identity. One that does not keep it means what it says.</summary>
    public TransactionId MeantBy(TransactionId client) => KeptAs == KeptIdentity.Valid && client == Kept ? Current : client;

    /// <summary>Whether who has this identity was the last to begin, and may exchange it.</summary>
    public bool MayExchange(TransactionId client) => client == Current || (KeptAs != KeptIdentity.None && client == Kept);

    /// <summary>Codes: TransactionEnded, InvalidProducerEpoch (fenced), ConcurrentTransactions, UnknownTransaction.</summary>
    public Error? RefuseUse(TransactionId id)
    {
        if (id == Current)
        {
            return IsEnding ? new Error(ErrorCode.ConcurrentTransactions,
                $"the transaction of {Name} that precedes {id} is "
                + $"{(State == TransactionState.Committing ? "committed" : "aborted")}, but its markers have not reached every "
                + "partition yet") : null;
        }

        if (id == Ended)
        {
            return new Error(
                EndedAs == TransactionEnd.Replaced ? ErrorCode.InvalidProducerEpoch : ErrorCode.TransactionEnded,
                $"transaction {id} of {Name} {DescribeEnd()}");
        }

        return id.Producer.Value < Current.Producer.Value || (id.Producer == Current.Producer && id.Epoch < Current.Epoch)
            ? new Error(ErrorCode.InvalidProducerEpoch,
                $"transaction {id} of {Name} has ended or was never used; the current transaction is {Current}")
            : new Error(ErrorCode.UnknownTransaction, $"{Name} has no transaction {id}; its latest transaction is {Current}");
    }

    internal static bool IsHost(string host) => host.Length <= MaxHostLength && host.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0;

    /// <summary>What <see cref="TransactionRules"/> keeps true of every transaction; for what a snapshot says.</summary>
    internal bool Fits(ProducerId nextProducerId)
    {
        bool isLast = Epoch == LastEpoch;
        return TransactionName.Validate(Name) is null
            && TimeoutMillis is >= MinTimeoutMillis and <= MaxTimeoutMillis
            && Enum.IsDefined(State) && Enum.IsDefined(EndedAs)
            && !ProducerId.IsNone && ProducerId.Value < nextProducerId.Value
            && Epoch >= 0 && (!isLast || IsEnding)
            && (isLast ? Successor.Value > ProducerId.Value && Successor.Value < nextProducerId.Value : Successor == ProducerId.None)
            && IsHost(ClientHost) && (State == TransactionState.Ongoing ? HeardAt.Value >= -1 : HeardAt == UnixMillis.None)
            && !LastUsed.IsNone && (IsOpen ? !StartedAt.IsNone : StartedAt == UnixMillis.None)
            && (State == TransactionState.Ongoing || Partitions.Count > 0 == (State != TransactionState.Empty))
            && (!GoesOn || (IsEnding && Successor.IsNone))
            && Enum.IsDefined(KeptAs) && (KeptAs == KeptIdentity.None ? Kept == TransactionId.None : Kept.Producer.Value >= 0 && Kept.Producer.Value < nextProducerId.Value && Kept.Epoch >= 0)
            && FitsEnd()
            && ArePartitionsInOrder();
    }

    private bool FitsEnd()
    {
        if (EndedAs == TransactionEnd.None)
        {
            return Ended == TransactionId.None && !IsEnding && State != TransactionState.Ready;
        }

        bool isBefore = Ended.Producer == ProducerId ? Ended.Epoch < Epoch : Ended.Producer.Value < ProducerId.Value;
        return !Ended.IsNone && Ended.Epoch is >= 0 and < LastEpoch && isBefore
            && (!IsEnding || (Ended == new TransactionId(ProducerId, (short)(Epoch - 1)) && (EndedAs == TransactionEnd.Committed) == (State == TransactionState.Committing)));
    }

    private bool ArePartitionsInOrder()
    {
        for (int i = 0; i < Partitions.Count; i++)
        {
            if (Partitions[i].Partition.Value < 0 || Partitions[i].Topic.Value == Guid.Empty || (i > 0 && Partitions[i - 1].CompareTo(Partitions[i]) >= 0))
            {
                return false;
            }
        }

        return true;
    }

    private int PlaceOf(TopicPartition partition)
    {
        int low = 0;
        int high = Partitions.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            int order = Partitions[middle].CompareTo(partition);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    private string DescribeEnd() => EndedAs switch
    {
        TransactionEnd.Committed => "was already committed",
        TransactionEnd.Aborted => "was already aborted",
        TransactionEnd.TimedOut =>
            $"was aborted because it exceeded its timeout of {TimeoutMillis} ms; begin a new transaction, with a longer timeoutMs if "
            + "necessary",
        TransactionEnd.Replaced =>
            "was aborted because a newer client began with the same transactional id; give each running client its own id",
        TransactionEnd.Cancelled => "was aborted by an operator",
        TransactionEnd.Lapsed => "was opened automatically after the previous one and expired unused; begin a new transaction",
        _ => "has ended",
    };
}
