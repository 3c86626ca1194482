namespace GoQueue.Core;

/// <summary>An entry of long-pending state, or a tombstone for an older entry with the same key.</summary>
/// <param name="Value">The value, or null for a tombstone.</param>
public readonly record struct PendingEntry(PendingKey Key, ReadOnlyMemory<byte>? Value)
{
    public static readonly Comparer<PendingEntry> ByKey = Comparer<PendingEntry>.Create(
        static (one, other) => one.Key.CompareTo(other.Key)
    );

    public bool IsRemoved => Value is null;
}
