namespace GoQueue.Client;

/// <summary>A producer's counters since it was created, and its current buffer usage. The values are not read atomically.</summary>
/// <param name="Delivered">Messages acknowledged.</param>
/// <param name="Failed">Messages that failed.</param>
/// <param name="Batches">Batches that were delivered or failed.</param>
/// <param name="BytesSent">Bytes of batches sent, including retries.</param>
/// <param name="Resends">Batch retries.</param>
/// <param name="BufferedBytes">Bytes of messages that are accepted but not yet completed.</param>
/// <param name="WaitingSends">Calls that are waiting for buffer space or topic metadata.</param>
public sealed record ProducerStatistics(
    long Delivered,
    long Failed,
    long Batches,
    long BytesSent,
    long Resends,
    long BufferedBytes,
    int WaitingSends
);
