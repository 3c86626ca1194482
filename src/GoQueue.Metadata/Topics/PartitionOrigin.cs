using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The parent from which an added partition took its keys. Earlier messages for those keys stay in the parent, so consumers that preserve
/// key order first read the parent up to <paramref name="End"/> (Z2).
/// </summary>
/// <param name="AddedAt">When the partition was added, on the proposer's clock.</param>
/// <param name="End">The parent offset after which the moved keys no longer appear. None until it is known.</param>
public readonly record struct PartitionOrigin(PartitionIndex Parent, UnixMillis AddedAt, Offset End);
