using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Transactions;

/// <summary>The metadata of a transactional id and its transaction. Immutable.</summary>
/// <remarks>
/// <code>
/// Empty      --begin, register--> Ongoing
/// Ongoing    --commit-----------> Committing (directly to Empty if it has no partitions)
/// Ongoing    --abort------------> Aborting   (likewise)
/// Committing, Aborting --complete--> Empty, or Ready if the client continues on the same partitions
/// Ready      --register---------> Ongoing    (a partition leader registers shortly after the first write)
/// Ready      --commit, abort----> Committing, Aborting
/// </code>
/// Ending a transaction and reinitializing a client both increment the epoch. <see cref="TransactionRules"/> performs all transitions.
/// </remarks>
public sealed record TransactionImage
{
    /// <summary>The maximum number of partitions in one transaction.</summary>
    public const int MaxPartitions = 10_000;

    /// <summary>
    /// The final epoch, which no transaction uses. It only fences the previous epoch; the next transaction gets a new producer id (T3).
    /// </summary>
    public const short LastEpoch = short.MaxValue;

    public const int MaxHostLength = 253;

    public const int MinTimeoutMillis = 1000;

    /// <summary>The longest timeout that can be stored. A node's options set a lower limit.</summary>
    public const int MaxTimeoutMillis = 7 * 24 * 60 * 60 * 1000;

    /// <summary>A longer timeout requires format level 3.</summary>
    public const int MaxLevelTwoTimeoutMillis = 15 * 60 * 1000;

    /// <summary>The transactional id. A client that begins with it fences the previous producer.</summary>
    public required string Name { get; init; }

    public required ProducerId ProducerId { get; init; }

    /// <summary>
    /// The epoch of the ongoing transaction. Otherwise the epoch of the next one, which the markers of an ending transaction also carry.
    /// </summary>
    public required short Epoch { get; init; }

    public required int TimeoutMillis { get; init; }

    public TransactionState State { get; init; }

    /// <summary>The registered partitions, sorted. For an ending transaction, the partitions that need a marker.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];

    /// <summary>
    /// For an ending transaction, true if the next one may write to the same partitions without registering them (T4). They stay registered
    /// until it ends, so every write that a leader accepts gets a marker.
    /// </summary>
    public bool KeepsPartitions { get; init; }

    /// <summary>The start time; None if no transaction is open or ending.</summary>
    public UnixMillis StartedAt { get; init; } = UnixMillis.None;

    /// <summary>
    /// The producer's last heartbeat in the open transaction. None if it sends no heartbeats, in which case none are expected.
    /// </summary>
    public UnixMillis LastHeartbeat { get; init; } = UnixMillis.None;

    /// <summary>The host of the client that began the transaction; empty if unknown.</summary>
    public string ClientHost { get; init; } = string.Empty;

    /// <summary>The user and client that last began with this transactional id.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>The time of the last change, on the proposer's clock.</summary>
    public required UnixMillis LastUsed { get; init; }

    /// <summary>One more than the log position of its last change.</summary>
    public required long Version { get; init; }

    /// <summary>The producer id that takes over once the final epoch's markers are written (T3); otherwise None.</summary>
    public ProducerId Successor { get; init; } = ProducerId.None;

    /// <summary>The last transaction that ended, so that a retried commit or abort gets the original response.</summary>
    public TransactionId Ended { get; init; } = TransactionId.None;

    public TransactionEnd EndedAs { get; init; }

    /// <summary>
    /// The producer id and epoch that the client keeps using although the real epoch advances. None for clients that track the epoch.
    /// </summary>
    public TransactionId Kept { get; init; } = TransactionId.None;

    public KeptIdentity KeptAs { get; init; }

    /// <summary>The open transaction, or the next one.</summary>
    public TransactionId Current => Successor.IsNone ? new(ProducerId, Epoch) : new(Successor, 0);

    public bool IsOpen => State is TransactionState.Ongoing || IsEnding;

    public bool IsEnding => State is TransactionState.Committing or TransactionState.Aborting;

    public bool IsRegistered(TopicPartition partition) => IndexOf(partition) >= 0;

    /// <summary>Returns true if the partition is sure to get this transaction's marker, so its leader need not register it.</summary>
    public bool MayWrite(TransactionId id, TopicPartition partition) =>
        id == Current && (KeepsPartitions || State is TransactionState.Ongoing or TransactionState.Ready) && IsRegistered(partition);

    /// <summary>
    /// Maps an identity that the client keeps across transactions to the current transaction. Returns any other id unchanged.
    /// </summary>
    public TransactionId Resolve(TransactionId client) => KeptAs == KeptIdentity.Valid && client == Kept ? Current : client;

    /// <summary>Returns true if the identity belongs to the latest producer, which may exchange it for a new one.</summary>
    public bool MayExchange(TransactionId client) => client == Current || (KeptAs != KeptIdentity.None && client == Kept);

    /// <summary>
    /// Returns null if the transaction id is usable. Errors: <c>TransactionEnded</c>, <c>InvalidProducerEpoch</c> (fenced),
    /// <c>ConcurrentTransactions</c>, <c>UnknownTransaction</c>.
    /// </summary>
    public Error? CheckUse(TransactionId id)
    {
        if (id == Current)
        {
            return IsEnding
                ? new Error(
                    ErrorCode.ConcurrentTransactions,
                    $"the transaction of {Name} that precedes {id} is "
                        + $"{(State == TransactionState.Committing ? "committed" : "aborted")}, but its markers have not reached every "
                        + "partition yet"
                )
                : null;
        }

        if (id == Ended)
        {
            return new Error(
                EndedAs == TransactionEnd.Replaced ? ErrorCode.InvalidProducerEpoch : ErrorCode.TransactionEnded,
                $"transaction {id} of {Name} {DescribeEnd()}"
            );
        }

        return id.Producer.Value < Current.Producer.Value || (id.Producer == Current.Producer && id.Epoch < Current.Epoch)
            ? new Error(
                ErrorCode.InvalidProducerEpoch,
                $"transaction {id} of {Name} has ended or was never used; the current transaction is {Current}"
            )
            : new Error(ErrorCode.UnknownTransaction, $"{Name} has no transaction {id}; its latest transaction is {Current}");
    }

    internal static bool IsHost(string host) => host.Length <= MaxHostLength && host.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0;

    /// <summary>Checks a transaction from a snapshot against the invariants that <see cref="TransactionRules"/> maintains.</summary>
    internal bool Fits(ProducerId nextProducerId)
    {
        bool isLast = Epoch == LastEpoch;
        return TransactionName.Validate(Name) is null
            && TimeoutMillis is >= MinTimeoutMillis and <= MaxTimeoutMillis
            && Enum.IsDefined(State)
            && Enum.IsDefined(EndedAs)
            && !ProducerId.IsNone
            && ProducerId.Value < nextProducerId.Value
            && Epoch >= 0
            && (!isLast || IsEnding)
            && (isLast ? Successor.Value > ProducerId.Value && Successor.Value < nextProducerId.Value : Successor == ProducerId.None)
            && IsHost(ClientHost)
            && (State == TransactionState.Ongoing ? LastHeartbeat.Value >= -1 : LastHeartbeat == UnixMillis.None)
            && !LastUsed.IsNone
            && (IsOpen ? !StartedAt.IsNone : StartedAt == UnixMillis.None)
            && (State == TransactionState.Ongoing || Partitions.Count > 0 == (State != TransactionState.Empty))
            && (!KeepsPartitions || (IsEnding && Successor.IsNone))
            && Enum.IsDefined(KeptAs)
            && (
                KeptAs == KeptIdentity.None
                    ? Kept == TransactionId.None
                    : Kept.Producer.Value >= 0 && Kept.Producer.Value < nextProducerId.Value && Kept.Epoch >= 0
            )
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
        return !Ended.IsNone
            && Ended.Epoch is >= 0 and < LastEpoch
            && isBefore
            && (
                !IsEnding
                || (
                    Ended == new TransactionId(ProducerId, (short)(Epoch - 1))
                    && (EndedAs == TransactionEnd.Committed) == (State == TransactionState.Committing)
                )
            );
    }

    private bool ArePartitionsInOrder()
    {
        for (int i = 0; i < Partitions.Count; i++)
        {
            if (
                Partitions[i].Partition.Value < 0
                || Partitions[i].Topic.Value == Guid.Empty
                || (i > 0 && Partitions[i - 1].CompareTo(Partitions[i]) >= 0)
            )
            {
                return false;
            }
        }

        return true;
    }

    private int IndexOf(TopicPartition partition)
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

    private string DescribeEnd() =>
        EndedAs switch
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
