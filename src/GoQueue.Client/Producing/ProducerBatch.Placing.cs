using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <content>Reroutes messages whose keys have moved to newly added partitions.</content>
internal sealed partial class ProducerBatch
{
    private List<int>? pinned; // ascending indexes of messages with an explicit partition

    /// <summary>The topic's partition count when this batch was created.</summary>
    public int KnownPartitions => knownPartitions;

    /// <summary>The position in the partition's send order. Retries can cause rejections in another order.</summary>
    public long Ordinal { get; set; }

    /// <summary>Appends a message from a rejected batch. Returns false if this batch is full.</summary>
    public bool TryTake(in MisplacedMessage message, int maxBatchBytes)
    {
        if (!builder!.TryAppendCopy(message.Record.Timestamp, message.Record, [], [], maxBatchBytes))
        {
            return false;
        }

        if (message.HasDeduplicationId)
        {
            builder.KeepMessageIds();
        }

        Appended(message.IsPinned, message.Tag, message.Source, message.Reserved);
        return true;
    }

    /// <summary>Hands over all messages in order and ends the batch without reporting delivery; the receiving batches report it.</summary>
    /// <param name="place">Reroutes one message.</param>
    /// <param name="placed">Called after rerouting, before pending flushes are notified.</param>
    public void Leave(MisplacedMessageHandler place, Action placed)
    {
        DeliverySource?[] waiting = new DeliverySource?[Count];
        for (DeliverySource? source = sources; source is not null; source = source.Next)
        {
            waiting[source.Index] = source;
        }

        sources = null;
        bool areIdsJudged = new RecordBatchHeader(Bytes).HasMessageIds;
        int at = 0;
        using RecordBatchReader reader = RecordBatchReader.Open(Bytes, RecordReadLimits.Default, out _); // built locally, so valid
        foreach (Record record in reader)
        {
            long reserved = at == 0 ? reservedBytes : 0; // the first message carries the whole reservation
            place(
                new MisplacedMessage(
                    record,
                    pinned?.BinarySearch(at) >= 0,
                    areIdsJudged,
                    tags.Length > at ? tags[at] : 0,
                    waiting[at],
                    reserved
                )
            );
            at++;
        }

        reservedBytes = 0;
        placed();
        End();
    }
}

/// <summary>A message from a batch that was rejected because its keys moved to other partitions.</summary>
/// <param name="record">Valid as long as the batch.</param>
/// <param name="isPinned">Whether the sender chose the partition explicitly, so that the message stays there.</param>
/// <param name="hasJudgedId">Whether the message's ID, if any, is subject to deduplication.</param>
internal readonly ref struct MisplacedMessage(
    Record record,
    bool isPinned,
    bool hasJudgedId,
    long tag,
    DeliverySource? source,
    long reserved
)
{
    public Record Record { get; } = record;

    public bool IsPinned => isPinned;

    public bool HasDeduplicationId => hasJudgedId;

    public long Tag => tag;

    public DeliverySource? Source => source;

    /// <summary>The buffer reservation that moves with the message, in bytes.</summary>
    public long Reserved => reserved;
}

internal delegate void MisplacedMessageHandler(MisplacedMessage message);
