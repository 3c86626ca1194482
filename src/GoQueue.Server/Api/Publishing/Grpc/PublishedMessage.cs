using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>One message of a unary publish: slices of the request buffer, and later its destination or error.</summary>
internal struct PublishedMessage
{
    public ReadOnlyMemory<byte> Key;
    public ReadOnlyMemory<byte> Value;
    public ReadOnlyMemory<byte> Id;
    public bool HasKey;
    public bool HasValue;
    public long TimestampMillis;
    public int Lane;
    public int FirstHeader;
    public int HeaderCount;

    /// <summary>
    /// The destination: the partition, the partition count used for routing, the batch index and the index within the batch.
    /// </summary>
    public int Partition;
    public int KnownPartitions;
    public int Batch;
    public int Delta;

    /// <summary>Set when the message never got into a batch.</summary>
    public Error Rejection;

    public readonly PriorityLane PriorityLane => (PriorityLane)Lane;
}
