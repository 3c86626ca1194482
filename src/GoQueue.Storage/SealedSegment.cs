using GoQueue.Core;

namespace GoQueue.Storage;

/// <summary>Describes a sealed segment for transfer to another replica. Equal descriptions imply equal content.</summary>
/// <param name="EndOffset">Base offset of the next segment.</param>
/// <param name="SizeBytes">The total size of the batches, excluding the segment header; 1 to 2^31-1.</param>
/// <param name="Checksum">CRC-32C of the batches.</param>
public readonly record struct SealedSegment(Offset BaseOffset, Offset EndOffset, long SizeBytes, uint Checksum);
