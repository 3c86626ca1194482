using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Commands;

/// <summary>A change to one transaction, with its preconditions; a closed hierarchy.</summary>
public abstract record TransactionChange
{
    private TransactionChange() { }

    internal abstract bool IsValid { get; }

    /// <summary>
    /// Assigns a new or existing transactional id to a client and fences its previous producer. Fails with <c>ConcurrentTransactions</c>
    /// while the id has a transaction with partitions, which must end first.
    /// </summary>
    /// <param name="IsOpened">True to open a transaction now; otherwise the first write opens it.</param>
    /// <param name="ClientHost">The client's host, shown to operators; empty if unknown.</param>
    public sealed record Begin(string Name, int TimeoutMillis, bool IsOpened, string ClientHost) : TransactionChange
    {
        /// <summary>
        /// The producer id and epoch that the client wants to replace. The change fails if another producer has begun since. None fences
        /// the current producer unconditionally.
        /// </summary>
        public TransactionId Exchanges { get; init; } = TransactionId.None;

        public Creator Creator { get; init; } = Creator.None;

        internal override bool IsValid =>
            TransactionName.Validate(Name) is null
            && Creator.IsValid
            && TransactionImage.IsHost(ClientHost)
            && TimeoutMillis is >= TransactionImage.MinTimeoutMillis and <= TransactionImage.MaxTimeoutMillis
            && (Exchanges == TransactionId.None || IsTransaction(Exchanges));
    }

    /// <summary>Adds partitions to a transaction before it writes to them (T4).</summary>
    /// <param name="Partitions">Distinct partitions in sorted order.</param>
    public sealed record Register(TransactionId Id, IReadOnlyList<TopicPartition> Partitions) : TransactionChange
    {
        /// <summary>
        /// True to open the transaction, with or without partitions; fails with <c>PreconditionFailed</c> if it is already open. For
        /// clients that keep their producer id and epoch across transactions.
        /// </summary>
        public bool Opens { get; init; }

        internal override bool IsValid
        {
            get
            {
                bool isFine = IsTransaction(Id) && Partitions.Count <= TransactionImage.MaxPartitions && (Opens || Partitions.Count > 0);
                for (int i = 0; isFine && i < Partitions.Count; i++)
                {
                    isFine =
                        Partitions[i].Partition.Value >= 0
                        && Partitions[i].Topic.Value != Guid.Empty
                        && (i == 0 || Partitions[i - 1].CompareTo(Partitions[i]) < 0);
                }

                return isFine;
            }
        }
    }

    /// <summary>Records the single commit or abort decision. Repeating the same decision is a no-op.</summary>
    public sealed record End(TransactionId Id, TransactionEnd How) : TransactionChange
    {
        /// <summary>True if the next transaction writes to the same partitions, so the client need not register them again.</summary>
        public bool KeepsPartitions { get; init; }

        /// <summary>True if the client continues with its current producer id and epoch.</summary>
        public bool KeepsIdentity { get; init; }

        internal override bool IsValid =>
            IsTransaction(Id)
            && How != TransactionEnd.None
            && Enum.IsDefined(How)
            && (!(KeepsPartitions || KeepsIdentity) || How is TransactionEnd.Committed or TransactionEnd.Aborted);
    }

    /// <summary>Completes a transaction after every partition has its marker.</summary>
    /// <param name="Markers">The producer id and the incremented epoch that the markers carry.</param>
    public sealed record Complete(TransactionId Markers) : TransactionChange
    {
        internal override bool IsValid => !Markers.IsNone && Markers.Epoch > 0;
    }

    /// <summary>Records a producer heartbeat. Further heartbeats are then expected while the transaction is open.</summary>
    public sealed record RecordHeartbeat(TransactionId Id) : TransactionChange
    {
        internal override bool IsValid => IsTransaction(Id);
    }

    /// <summary>Expires a transactional id that has long been unused.</summary>
    public sealed record Expire(TransactionId Id) : TransactionChange
    {
        internal override bool IsValid => IsTransaction(Id);
    }

    private static bool IsTransaction(TransactionId id) => !id.IsNone && id.Epoch is >= 0 and < TransactionImage.LastEpoch;
}
