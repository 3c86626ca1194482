using System.Buffers;
using System.Runtime.CompilerServices;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>One batch of a publish stream, from the bytes of its request to those of its answer. Pooled.</summary>
internal sealed class PendingBatch
{
    /// <summary>Longer names are cut: no topic has one of so many bytes, and the broker will say so.</summary>
    private const int MaxTopicBytes = (TopicName.MaxLength + 1) * 4;

    private readonly byte[] topic = new byte[MaxTopicBytes];
    private readonly Action completed;
    private int topicBytes;
    private SharedBuffer? batch;
    private int knownPartitions;
    private PublishStreamCall? stream;
    private ValueTaskAwaiter<PublishReceipt> answer;

    public PendingBatch()
    {
        completed = Complete;
    }

    public ulong CorrelationId { get; private set; }

    /// <summary>UTF-8; empty: the topic of the request before.</summary>
    public ReadOnlySpan<byte> Topic => topic.AsSpan(0, topicBytes);

    public int PartitionIndex { get; private set; }

    /// <summary>As on the wire.</summary>
    public int RequestedAcks { get; private set; }

    public Acks Acks { get; set; }

    public TopicPartition Partition { get; set; }

    public PublishLine Line { get; set; } = null!;

    /// <summary>The producer whose transaction the batch is a part of; none outside of transactions.</summary>
    public ProducerId Transaction =>
        batch is { Length: >= RecordBatchLayout.HeaderSize } bytes && new RecordBatchHeader(bytes.Span) is { IsTransactional: true } header ? header.ProducerId : ProducerId.None;

    /// <summary>What it counts against the bound of the stream.</summary>
    public int Bytes { get; private set; }

    /// <summary>How long it was held back for a quota.</summary>
    public int ThrottledMillis { get; set; }

    /// <summary>It would have had to wait for too long.</summary>
    public Error? Exceeded { get; set; }

    public PublishReceipt Receipt { get; set; }

    /// <summary>Who leads the partition, for an answer that says that this node does not.</summary>
    public LeaderHint? Leader { get; set; }

    /// <summary>Set under the stream's lock, after the receipt.</summary>
    public bool IsAnswered { get; set; }

    public PendingBatch? Next { get; set; }

    /// <summary>Takes over what the request says. False when the bytes are not a request.</summary>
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
        request.Topic.Slice(0, topicBytes).CopyTo(topic);
        Bytes = (int)request.Batch.Length;
        batch = SharedBuffer.Rent(Bytes); // the one copy: from the pipe into what the log will write
        request.Batch.CopyTo(batch.Span);
        return true;
    }

    /// <summary>Hands the batch to the broker and waits without a task: the stream hears of the answer when it comes, which may be now.</summary>
    public void Publish(PublishStreamCall asking, IPartitionRequests partitions)
    {
        stream = asking;
        SharedBuffer bytes = batch!;
        batch = null;
        WaitFor(partitions.PublishAsync(new PublishRequest(Partition, bytes, Acks) { KnownPartitions = knownPartitions }));
    }

    /// <summary>Ready for another request, of whichever stream.</summary>
    public void Reset()
    {
        batch?.Release();
        batch = null;
        stream = null;
        Receipt = default;
        Leader = null;
        ThrottledMillis = 0;
        Exceeded = null;
        IsAnswered = false;
    }

    private void WaitFor(ValueTask<PublishReceipt> task)
    {
        answer = task.GetAwaiter();
        if (answer.IsCompleted)
        {
            Complete();
        }
        else
        {
            answer.UnsafeOnCompleted(completed);
        }
    }

    private void Complete()
    {
        ValueTaskAwaiter<PublishReceipt> done = answer;
        answer = default;
        PublishReceipt receipt;
        try
        {
            receipt = done.GetResult();
        }
        catch (Exception failure)
        {
            stream!.Fail(failure);
            receipt = PublishReceipt.Refused(ErrorCode.Internal, "internal server error; see the server log");
        }

        stream!.Answer(this, receipt);
    }
}
