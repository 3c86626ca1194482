namespace GoQueue.Client;

/// <summary>Messages whose acknowledgement or nack failed. They are redelivered unless another consumer has settled them.</summary>
/// <param name="Partition">The partition of the messages.</param>
/// <param name="FirstOffset">The offset of the first message.</param>
/// <param name="Count">The number of consecutive messages.</param>
/// <param name="Reason">The error, with the recommended action.</param>
public sealed record SettleFailure(PartitionName Partition, long FirstOffset, int Count, GoQueueException Reason);
