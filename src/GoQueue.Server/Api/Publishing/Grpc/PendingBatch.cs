using System.Buffers;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>One batch of a publish stream, from request parsing to response serialization. Pooled.</summary>
internal sealed class PendingBatch : PublishCallback
{
    /// <summary>Longer names are truncated. They remain invalid, so the broker still rejects them.</summary>
    private const int MaxTopicBytes = (TopicName.MaxLength + 1) * 4;

    private byte[] topic = []; // grows on demand, because most requests omit the name
    private int topicBytes;
    private SharedBuffer? batch;
    private int knownPartitions;
    private PublishStreamCall? stream;

    public ulong CorrelationId { get; private set; }

    /// <summary>The topic name in UTF-8; empty means the previous request's topic.</summary>
    public ReadOnlySpan<byte> Topic => topic.AsSpan(0, topicBytes);

    public int PartitionIndex { get; private set; }

    /// <summary>The raw protobuf value of acks.</summary>
    public int RequestedAcks { get; private set; }

    public Acks Acks { get; set; }

    public string? InternalTopic { get; set; }

    /// <summary>The timestamp of the submission.</summary>
    public long Started { get; set; }

    public TopicPartition Partition { get; set; }

    public PendingBatchQueue Queue { get; set; } = null!;

    /// <summary>The producer ID of a transactional batch; otherwise none.</summary>
    public ProducerId Transaction =>
        batch is { Length: >= RecordBatchLayout.HeaderSize } bytes && new RecordBatchHeader(bytes.Span) is { IsTransactional: true } header
            ? header.ProducerId
            : ProducerId.None;

    /// <summary>The producer ID of an idempotent batch outside of transactions; otherwise none.</summary>
    public ProducerId Producer =>
        batch is { Length: >= RecordBatchLayout.HeaderSize } bytes && new RecordBatchHeader(bytes.Span) is { IsTransactional: false } header
            ? header.ProducerId
            : ProducerId.None;

    /// <summary>The size counted against the stream's in-flight limit.</summary>
    public int Bytes { get; private set; }

    /// <summary>How long a quota delayed the batch.</summary>
    public int ThrottledMillis { get; set; }

    /// <summary>The quota error, if the required delay was too long.</summary>
    public Error? Exceeded { get; set; }

    public PublishReceipt Receipt { get; set; }

    /// <summary>The leader hint for a not-leader response.</summary>
    public LeaderHint? Leader { get; set; }

    /// <summary>Set under the stream's lock, after the receipt.</summary>
    public bool IsCompleted { get; set; }

    public PendingBatch? Next { get; set; }

    /// <summary>Parses a request into this object. Returns false if it is malformed.</summary>
    public bool TryRead(in ReadOnlySequence<byte> message)
    {
        if (!PublishStreamRequestParser.TryParse(message, out PublishStreamRequestParser request))
        {
            return false;
        }

        CorrelationId = request.CorrelationId;
        PartitionIndex = request.Partition;
        RequestedAcks = request.Acks;
        knownPartitions = request.KnownPartitions;
        topicBytes = (int)Math.Min(request.Topic.Length, MaxTopicBytes);
        topic = topic.Length < topicBytes ? new byte[topicBytes] : topic;
        request.Topic.Slice(0, topicBytes).CopyTo(topic);
        Bytes = (int)request.Batch.Length;
        batch = SharedBuffer.Rent(Bytes); // the only copy: from the pipe to the buffer that the log writes
        request.Batch.CopyTo(batch.Span);
        return true;
    }

    /// <summary>
    /// Submits the batch to the broker without allocating a task. The stream is notified on completion, possibly synchronously.
    /// </summary>
    public void Publish(PublishStreamCall asking, IPartitionRequests partitions, StreamForwarder? forwarder)
    {
        stream = asking;
        SharedBuffer bytes = batch!;
        batch = null;
        PublishRequest request = new(Partition, bytes, Acks) { KnownPartitions = knownPartitions };
        WaitFor(forwarder is null ? partitions.PublishAsync(request) : forwarder.PublishAsync(request));
    }

    /// <summary>Resets the object for reuse by any stream.</summary>
    public void Reset()
    {
        batch?.Release();
        batch = null;
        stream = null;
        Receipt = default;
        Leader = null;
        ThrottledMillis = 0;
        Exceeded = null;
        IsCompleted = false;
    }

    protected override void OnCompleted(in PublishReceipt receipt) => stream!.Complete(this, receipt);

    protected override void OnFailed(Exception failure)
    {
        stream!.Fail(failure);
        OnCompleted(PublishReceipt.Refused(ErrorCode.Internal, "internal server error; see the server log"));
    }
}
