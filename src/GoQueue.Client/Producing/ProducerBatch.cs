using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using GoQueue.Client.Telemetry;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <summary>
/// A batch of outgoing messages. While open (a draft), it is filled under its partition's lock. Once closed, it is owned by the publish
/// loop, which builds, sends, retries and settles it.
/// </summary>
internal sealed partial class ProducerBatch(
    PartitionQueue partition,
    PriorityLane lane,
    int knownPartitions,
    long createdAt,
    ProducerContext context
)
{
    /// <summary>Approximate memory of a batch besides its messages: this object, the header and the tags.</summary>
    private const int OverheadBytes = 1024;

    private RecordBatchBuilder? builder = context.Builders.Rent(lane, context.Options.Compression, context.Transaction is not null);
    private SharedBuffer? bytes;
    private long[] tags = [];
    private DeliverySource? sources;
    private long reservedBytes;
    private bool isClosed;

    public PartitionQueue Partition => partition;

    public PriorityLane Lane => lane;

    /// <summary>Ticks of the client's clock.</summary>
    public long CreatedAt => createdAt;

    public int Count { get; private set; }

    public int EstimatedSize => builder!.EstimatedSize;

    /// <summary>The base sequence under the most recently stamped identity; -1 before stamping.</summary>
    public int Sequence { get; private set; } = -1;

    /// <summary>Takes no more messages. Set once, under the partition's lock, and read by the loop without it.</summary>
    public bool IsClosed
    {
        get => Volatile.Read(ref isClosed);
        set => Volatile.Write(ref isClosed, value);
    }

    /// <summary>Whether the linger time has expired. Guarded by the partition's lock.</summary>
    public bool HasLingered { get; set; }

    /// <summary>The number of send attempts.</summary>
    public int Attempts { get; set; }

    /// <summary>Tick of the last attempt.</summary>
    public long SentAt { get; set; }

    /// <summary>Whether the batch awaits a response on the current connection.</summary>
    public bool IsOutstanding { get; set; }

    /// <summary>Whether an attempt had an unknown outcome.</summary>
    public bool MayBeStored { get; set; }

    /// <summary>Whether the batch is not and never will be stored under its current identity, so that it may get a new one.</summary>
    public bool IsRestampable { get; set; }

    /// <summary>
    /// A later batch of the same identity was stored while this one was not known to be; see <see cref="InFlightWindow"/>.
    /// </summary>
    public bool IsOvertaken { get; set; }

    /// <summary>Whether the batch was settled while outstanding, so that its response is ignored.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>The flushes that are waiting for this batch.</summary>
    public FlushWaiter? Flush { get; set; }

    /// <summary>The messages that the broker reported as duplicates, or null.</summary>
    public DuplicateMessage[]? Duplicates { get; set; }

    /// <summary>The built batch.</summary>
    public ReadOnlySpan<byte> Bytes => bytes!.Span;

    public bool TryAppend(
        in ProducerMessage message,
        UnixMillis timestamp,
        int maxBatchBytes,
        long tag,
        DeliverySource? source,
        long reserved
    )
    {
        ReadOnlyMemory<byte>? key = message.Key;
        ReadOnlyMemory<byte>? value = message.Value;
        Span<byte> id = stackalloc byte[RecordId.MaxBytes];
        id = id[..(message.MessageId is { } text ? Encoding.UTF8.GetBytes(text, id) : 0)]; // checked when the partition was chosen
        if (
            !builder!.TryAppend(
                timestamp,
                key.GetValueOrDefault().Span,
                !key.HasValue,
                value.GetValueOrDefault().Span,
                !value.HasValue,
                message.AllHeaders.Span,
                maxBatchBytes,
                id
            )
        )
        {
            return false;
        }

        Appended(message.Partition is not null, tag, source, reserved);
        return true;
    }

    /// <summary>
    /// Bounds the memory of a batch that is closed before it is full. With alternating priorities every message is such a batch, so the
    /// batch returns its mostly empty builder and counts its overhead against <see cref="ProducerOptions.BufferBytes"/>.
    /// </summary>
    public void Shrink()
    {
        if (builder!.EstimatedSize < builder.Capacity / 2)
        {
            bytes = builder.Build();
            context.Counters.BufferTaken();
            ReturnBuilder();
        }

        context.Memory.Charge(OverheadBytes);
        reservedBytes += OverheadBytes;
    }

    /// <summary>
    /// Gives the batch its identity and sequence; builds it the first time, later only the header and the checksum change.
    /// </summary>
    public void Stamp(ProducerIdentity identity, int sequence)
    {
        Sequence = sequence;
        IsRestampable = false;
        IsOvertaken = false;
        if (bytes is null)
        {
            bytes = builder!.Finish(new ProducerId(identity.Id), identity.Epoch, sequence);
            context.Counters.BufferTaken();
            ReturnBuilder();
            return;
        }

        Span<byte> batch = bytes.Span;
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.ProducerId..], identity.Id);
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchLayout.ProducerEpoch..], identity.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchLayout.BaseSequence..], sequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchLayout.Crc..], Crc32C.Compute(RecordBatchHeader.CrcCovered(batch)));
    }

    /// <summary>Reports the result to the callback and all awaiters, then releases the buffers. Call only once.</summary>
    /// <param name="baseOffset">-1 when not known.</param>
    public void Settle(GoQueueException? error, long baseOffset, long timestampMillis, int replicas, bool flushed)
    {
        DateTimeOffset timestamp = timestampMillis > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(timestampMillis) : default;
        InvokeCallback(error, baseOffset, timestamp, replicas, flushed);
        MessageMetrics.Sent(partition.Topic, Count, TimeSpan.FromTicks(context.Clock.Ticks - createdAt), error);
        for (DeliverySource? source = sources; source is not null; )
        {
            DeliverySource? next = source.Next; // once completed it may be in use again
            if (error is null)
            {
                source.Deliver(ReportOf(source.Index, baseOffset, timestamp, replicas, flushed));
            }
            else
            {
                source.Fail(error.Copy());
            }

            source = next;
        }

        sources = null;
        context.Counters.Settled(Count, error is null);
        End();
    }

    /// <summary>Releases the buffers without reporting, for a batch that could not accept its first message.</summary>
    public void Discard() => GiveBack();

    private void Appended(bool isPinned, long tag, DeliverySource? source, long reserved)
    {
        if (isPinned)
        {
            (pinned ??= []).Add(Count);
        }

        if (context.Options.OnDelivery is not null)
        {
            KeepTag(tag);
        }

        if (source is not null)
        {
            source.Index = Count;
            source.Next = sources;
            sources = source;
        }

        reservedBytes += reserved;
        Count++;
    }

    private void End()
    {
        GiveBack();
        partition.Ended();
        Flush?.OneLess();
    }

    private DeliveryReport ReportOf(int index, long baseOffset, DateTimeOffset timestamp, int replicas, bool flushed)
    {
        foreach (DuplicateMessage duplicate in Duplicates ?? [])
        {
            if (duplicate.Index == index)
            {
                return new DeliveryReport(
                    partition.Topic,
                    duplicate.Partition ?? partition.Index,
                    duplicate.Offset,
                    duplicate.Timestamp,
                    replicas,
                    flushed
                )
                {
                    IsDuplicate = true,
                };
            }
        }

        return new DeliveryReport(partition.Topic, partition.Index, baseOffset < 0 ? -1 : baseOffset + index, timestamp, replicas, flushed);
    }

    private void InvokeCallback(GoQueueException? error, long baseOffset, DateTimeOffset timestamp, int replicas, bool flushed)
    {
        if (context.Options.OnDelivery is not { } callback)
        {
            return;
        }

        try
        {
            callback(
                new BatchDelivery
                {
                    Topic = partition.Topic,
                    Partition = partition.Index,
                    Priority = lane,
                    Count = Count,
                    Bytes = bytes?.Length ?? 0,
                    BaseOffset = baseOffset,
                    Timestamp = timestamp,
                    Replicas = replicas,
                    Flushed = flushed,
                    Tags = tags.AsSpan(0, Count),
                    Duplicates = Duplicates,
                    Error = error,
                }
            );
        }
        catch (Exception)
        {
            // Ignored as documented: a throwing callback must not stop the publish loop.
        }
    }

    private void GiveBack()
    {
        ReturnBuilder();
        if (bytes is not null)
        {
            bytes.Release();
            bytes = null;
            context.Counters.BufferGivenBack();
        }

        if (tags.Length > 0)
        {
            ArrayPool<long>.Shared.Return(tags);
            tags = [];
        }

        context.Memory.Release(reservedBytes);
        reservedBytes = 0;
    }

    private void ReturnBuilder()
    {
        if (builder is not null)
        {
            context.Builders.Return(builder);
            builder = null;
        }
    }

    private void KeepTag(long tag)
    {
        if (Count == tags.Length)
        {
            long[] larger = ArrayPool<long>.Shared.Rent(Math.Max(128, Count * 2));
            tags.AsSpan().CopyTo(larger);
            if (tags.Length > 0)
            {
                ArrayPool<long>.Shared.Return(tags);
            }

            tags = larger;
        }

        tags[Count] = tag;
    }
}
