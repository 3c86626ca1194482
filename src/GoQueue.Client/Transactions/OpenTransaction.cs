using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>The state of a transactional id.</summary>
public enum TransactionStage
{
    /// <summary>No transaction is open.</summary>
    Empty,

    /// <summary>A transaction is open.</summary>
    Ongoing,

    /// <summary>The commit is final, but not yet visible in every partition.</summary>
    Committing,

    /// <summary>The abort is final, but not yet visible in every partition.</summary>
    Aborting,
}

/// <summary>The status of a transaction, for operators.</summary>
public sealed class OpenTransaction
{
    internal OpenTransaction(TransactionDescription wire)
    {
        TransactionalId = wire.TransactionalId;
        ProducerId = wire.ProducerId;
        Epoch = wire.Epoch;
        Stage = wire.State switch
        {
            TransactionState.Ongoing => TransactionStage.Ongoing,
            TransactionState.Committing => TransactionStage.Committing,
            TransactionState.Aborting => TransactionStage.Aborting,
            _ => TransactionStage.Empty,
        };
        Age = TimeSpan.FromMilliseconds(wire.AgeMs);
        Timeout = TimeSpan.FromMilliseconds(wire.TimeoutMs);
        ClientHost = wire.ClientHost;
        LastUsed = DateTimeOffset.FromUnixTimeMilliseconds(wire.LastUsedMs);
        Partitions =
        [
            .. wire.Partitions.Select(static one => new TransactionPartitionState(
                one.Topic,
                one.Partition,
                one.HasReadableTo ? one.ReadableTo : null,
                one.HasMessagesBehind ? one.MessagesBehind : null
            )),
        ];
    }

    /// <summary>The transactional id, which identifies the producer.</summary>
    public string TransactionalId { get; }

    /// <summary>The producer id. Together with <see cref="Epoch"/>, it identifies the transaction in partitions.</summary>
    public long ProducerId { get; }

    /// <summary>The producer epoch, incremented for every transaction.</summary>
    public int Epoch { get; }

    /// <summary>The state of the transaction.</summary>
    public TransactionStage Stage { get; }

    /// <summary>The time since the transaction began, or zero if none is open.</summary>
    public TimeSpan Age { get; }

    /// <summary>The transaction is aborted if it stays open longer than this.</summary>
    public TimeSpan Timeout { get; }

    /// <summary>The host of the client that began the transaction.</summary>
    public string ClientHost { get; }

    /// <summary>When the transaction last changed.</summary>
    public DateTimeOffset LastUsed { get; }

    /// <summary>The partitions that the transaction has written to.</summary>
    public IReadOnlyList<TransactionPartitionState> Partitions { get; }
}

/// <summary>A partition that a transaction has written to.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition number.</param>
/// <param name="ReadableTo">The offset at which read-committed consumers stop, or null if the partition was not queried.</param>
/// <param name="MessagesBehind">
/// The number of messages after that offset, which are blocked by this or another transaction. Null if the partition was not queried.
/// </param>
public readonly record struct TransactionPartitionState(string Topic, int Partition, long? ReadableTo, long? MessagesBehind);
