using GoQueue.Core;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>
/// The progress of a scrub in one segment, from <see cref="PartitionLog.NextToScrub"/> or a <see cref="ScrubStep"/> of the same log.
/// </summary>
/// <param name="Segment">The segment's base offset.</param>
/// <param name="Position">Byte position of the next batch.</param>
/// <param name="Next">The offset that is expected there.</param>
public readonly record struct ScrubPosition(Offset Segment, long Position, Offset Next)
{
    internal ScrubPass? Pass { get; init; }
}

/// <summary>
/// The scope of one scrub pass: a specific segment instance, up to its flushed size when the pass began. A truncation invalidates the pass.
/// </summary>
internal sealed record ScrubPass(Segment Segment, long EndPosition, Offset End, int Truncations);

/// <summary>The result of one scrub step.</summary>
/// <param name="Rest">The position to continue from; null if the segment is finished, removed or corrupt.</param>
/// <param name="Bytes">The bytes of valid batches read.</param>
/// <param name="IsDamaged">True if corruption follows the valid bytes.</param>
public readonly record struct ScrubStep(ScrubPosition? Rest, int Bytes, bool IsDamaged);
