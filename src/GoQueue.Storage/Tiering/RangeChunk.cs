using GoQueue.Core;

namespace GoQueue.Storage.Tiering;

/// <summary>A run of whole batches in a range object. Chunks are the unit of download, verification and caching.</summary>
/// <param name="End">The offset after the last batch.</param>
/// <param name="MaxTimestamp">The highest message timestamp; None without messages.</param>
/// <param name="Checksum">The CRC-32C of all bytes. A batch's own checksum omits its offset and epoch.</param>
public readonly record struct RangeChunk(Offset End, UnixMillis MaxTimestamp, int Position, int Length, uint Checksum);
