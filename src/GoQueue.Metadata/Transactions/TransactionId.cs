using GoQueue.Core;

namespace GoQueue.Metadata.Transactions;

/// <summary>
/// Uniquely identifies a transaction. Ending a transaction increments the epoch, so late requests can be distinguished from new ones (T2).
/// </summary>
public readonly record struct TransactionId(ProducerId Producer, short Epoch)
{
    public static readonly TransactionId None = new(ProducerId.None, -1);

    public bool IsNone => Producer.IsNone;

    public override string ToString() => $"{Producer}/{Epoch}";
}
