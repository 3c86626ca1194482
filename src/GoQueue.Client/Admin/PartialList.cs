using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>The items of the available partitions of a topic.</summary>
/// <typeparam name="T">The item type.</typeparam>
/// <param name="Items">The items that were found.</param>
/// <param name="Count">The number of items in those partitions. It exceeds the length of the list if the request had a limit.</param>
/// <param name="Unavailable">The partitions that are omitted. Empty if the result is complete.</param>
public sealed record PartialList<T>(IReadOnlyList<T> Items, long Count, IReadOnlyList<UnavailablePartition> Unavailable)
{
    /// <summary>For the methods whose result cannot state that it is incomplete.</summary>
    internal PartialList<T> Complete()
    {
        IncompleteResult.ThrowIfAny(Unavailable);
        return this;
    }
}
