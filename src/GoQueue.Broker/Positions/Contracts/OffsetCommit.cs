using GoQueue.Broker.Operations;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Positions;

/// <param name="Member">The member id; may be empty for a client outside the group.</param>
/// <param name="Generation">The generation or member epoch; negative for a client outside the group.</param>
public sealed record OffsetCommit(string Group, string Member, int Generation, IReadOnlyList<StoredOffset> Offsets)
{
    /// <summary>The instance id of a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>If set, the offsets take effect when this open transaction commits.</summary>
    public ProducerIdentity? Transaction { get; init; }

    /// <summary>Authorizes an offset reset. It is called only to rewind an offset that is stored in the partition.</summary>
    public Func<bool> MayReset { get; init; } = static () => false;
}
