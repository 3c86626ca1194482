namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// A FIFO queue of one partition's in-flight batches on a stream. Responses are taken only from the head, so they keep request order
/// regardless of completion order. Guarded by the stream's lock.
/// </summary>
internal sealed class PendingBatchQueue
{
    private PendingBatch? head;
    private PendingBatch? tail;

    public bool IsEmpty => head is null;

    /// <summary>Whether the queue is in the writer's ready list.</summary>
    public bool IsReady { get; set; }

    /// <summary>Whether the oldest batch has completed.</summary>
    public bool IsHeadCompleted => head is { IsCompleted: true };

    public void Add(PendingBatch batch)
    {
        batch.Next = null;
        if (tail is null)
        {
            head = batch;
        }
        else
        {
            tail.Next = batch;
        }

        tail = batch;
    }

    /// <summary>Dequeues the oldest batch if it has completed.</summary>
    public PendingBatch? Take()
    {
        PendingBatch? batch = head;
        if (batch is not { IsCompleted: true })
        {
            return null;
        }

        head = batch.Next;
        tail = head is null ? null : tail;
        batch.Next = null;
        return batch;
    }
}
