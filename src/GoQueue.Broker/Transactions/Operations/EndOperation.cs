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
internal readonly record struct EndOperation(ProducerIdentity Producer, bool IsCommit, bool KeepsSequence = false)
{
    private const int Size = 8 + 2 + 1 + 1;

    /// <summary>
    /// Short, because consumers are blocked until the marker is written. A leader that is merely slow also responds to the retry.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public PartitionOperation ToOperation() => ToOperation([this]);

    public static PartitionOperation ToOperation(IReadOnlyList<EndOperation> orders)
    {
        ArrayBufferWriter<byte> to = new(Size * orders.Count);
        foreach (EndOperation operation in orders)
        {
            to.WriteInt64(operation.Producer.Id.Value);
            to.WriteInt16(operation.Producer.Epoch);
            to.WriteBoolean(operation.IsCommit);
            to.WriteBoolean(operation.KeepsSequence);
        }

        return new PartitionOperation(OperationKind.EndTransaction, to.WrittenMemory) { IsIdempotent = true, Timeout = Timeout };
    }

    public static EndOperation[]? Read(ReadOnlySpan<byte> body)
    {
        EndOperation[] orders = new EndOperation[body.Length / Size];
        FieldReader from = new(body);
        bool isFine = orders.Length > 0;
        for (int i = 0; isFine && i < orders.Length; i++)
        {
            orders[i] = new EndOperation(
                new ProducerIdentity(new ProducerId(from.ReadNumber()), from.ReadInt16()),
                from.ReadBoolean(),
                from.ReadBoolean()
            );
            isFine = orders[i].Producer.Epoch > 0;
        }

        return isFine && from.IsAtEnd ? orders : null;
    }
}
