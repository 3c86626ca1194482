using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>A run of messages queued in a lane after look-ahead or for redelivery.</summary>
/// <param name="Size">The average message size in bytes.</param>
internal readonly record struct FoundRun(MessageRun Run, long Size)
{
    /// <summary>Whether the run was charged to its lane's share.</summary>
    public bool IsCharged { get; init; }

    public Offset First => Run.First;

    public int Count => Run.Count;

    /// <summary>Returns a prefix of at most the given length.</summary>
    public FoundRun Take(int count) => this with { Run = Run with { Count = Math.Min(count, Count) } };

    /// <summary>All but the first messages.</summary>
    public FoundRun Without(int count) => this with { Run = Run with { First = Run.First + count, Count = Count - count } };

    /// <summary>Merges two runs if they are adjacent and have the same attributes.</summary>
    public bool TryJoin(in FoundRun next, out FoundRun both)
    {
        both = this with
        {
            Run = Run with { Count = Count + next.Count },
            Size = ((Size * Count) + (next.Size * next.Count)) / (Count + next.Count),
        };
        return Run.End == next.First && Run.History == next.Run.History && IsCharged == next.IsCharged;
    }
}
