using GoQueue.Core;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Transactions;

/// <summary>A state record that takes effect when its transaction commits.</summary>
/// <param name="Offset">The record's offset, which also identifies anything that it creates.</param>
/// <param name="Type">The type of the wrapped record.</param>
/// <param name="Time">The leader's clock when it decided.</param>
public readonly record struct EnlistedRecord(Offset Offset, short Type, UnixMillis Time, ReadOnlyMemory<byte> Value)
{
    public bool IsDelayedMessage => Type == StateRecordTypes.MessageScheduled;
}
