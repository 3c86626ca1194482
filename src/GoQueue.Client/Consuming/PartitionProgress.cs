namespace GoQueue.Client;

/// <summary>A consumer's progress in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Position">The next offset to return, or -1 if not known yet.</param>
/// <param name="HighWatermark">The high watermark in the last response, or -1 if not known yet.</param>
/// <param name="LogStartOffset">The log start offset in the last response, or -1 if not known yet.</param>
/// <param name="LastEpoch">The leader epoch of the last message before the position, or -1 if unknown.</param>
public sealed record PartitionProgress(int Partition, long Position, long HighWatermark, long LogStartOffset, int LastEpoch = -1);
