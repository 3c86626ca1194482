using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Transactions.Operations;

/// <summary>
/// A request to write a transaction's commit or abort marker. One operation can carry many. It is idempotent and succeeds once all markers
/// are committed.
/// </summary>
/// <param name="Producer">The producer, with the epoch after the transaction's.</param>
/// <param name="KeepsSequence">Whether the client's sequence numbers continue in its next transaction.</param>
internal readonly record struct EndOrder(ProducerIdentity Producer, bool IsCommit, bool KeepsSequence = false)
{
    private const int Size = 8 + 2 + 1 + 1;

    /// <summary>
    /// Short, because consumers are blocked until the marker is written. A leader that is merely slow also responds to the retry.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public PartitionOperation ToOperation() => ToOperation([this]);

    public static PartitionOperation ToOperation(IReadOnlyList<EndOrder> orders)
    {
        ArrayBufferWriter<byte> to = new(Size * orders.Count);
        foreach (EndOrder order in orders)
        {
            to.WriteInt64(order.Producer.Id.Value);
            to.WriteInt16(order.Producer.Epoch);
            to.WriteBoolean(order.IsCommit);
            to.WriteBoolean(order.KeepsSequence);
        }

        return new PartitionOperation(OperationKind.EndTransaction, to.WrittenMemory) { IsRepeatable = true, Timeout = Timeout };
    }

    public static EndOrder[]? Read(ReadOnlySpan<byte> body)
    {
        EndOrder[] orders = new EndOrder[body.Length / Size];
        FieldReader from = new(body);
        bool isFine = orders.Length > 0;
        for (int i = 0; isFine && i < orders.Length; i++)
        {
            orders[i] = new EndOrder(new ProducerIdentity(new ProducerId(from.ReadNumber()), from.ReadInt16()), from.ReadBoolean(), from.ReadBoolean());
            isFine = orders[i].Producer.Epoch > 0;
        }

        return isFine && from.IsAtEnd ? orders : null;
    }
}
