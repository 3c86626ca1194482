using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Grpc.Wire;
using Grpc.Core;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>
/// Writes decoded messages to a subscription, skipping state records, expired messages and offsets before the start. Splits responses at
/// the size limit. Writes at most one decompressed batch without waiting for the client.
/// </summary>
internal sealed class MessagesWriter(
    GrpcResponseStream<ISubscriptionWriter> responses,
    PartitionIndex partition,
    Offset from,
    long maxMessages,
    int maxBytes,
    TimeProvider time,
    bool isCompacted
) : ISubscriptionWriter
{
    private const int KeepAtMost = 4 << 20; // buffer capacity that an idle subscription may retain

    private readonly MessageBuffer buffer = new();
    private Offset next = from;
    private LeaderEpoch last = LeaderEpoch.None; // epoch of the record before `next`
    private long delivered;
    private int largest;

    public bool IsDone => maxMessages > 0 && delivered >= maxMessages;

    public async ValueTask SendAsync(FetchResult result)
    {
        UnixMillis now = UnixMillis.From(time);
        foreach (BufferSlice slice in result.Slices)
        {
            for (int at = 0; at < slice.Length && !IsDone; )
            {
                at += Encode(result, slice.Span[at..], now, out Error? damage);
                if (damage is { } error)
                {
                    Cut(result);
                    throw GrpcErrors.Of(error); // earlier responses are still sent
                }

                if (responses.UnsentBytes > maxBytes)
                {
                    await responses.FlushAsync();
                }
            }
        }

        Cut(result);
        if (responses.UnsentBytes > 0)
        {
            await responses.FlushAsync();
        }

        if (largest > KeepAtMost)
        {
            buffer.Dispose(); // rented again on demand
            largest = 0;
        }
    }

    public void WriteTo(SerializationContext message)
    {
        message.SetPayloadLength(buffer.Length);
        message.GetBufferWriter().Write(buffer.Written);
        message.Complete();
    }

    public void Dispose() => buffer.Dispose();

    /// <summary>Encodes the first batch in the span and returns its length.</summary>
    private int Encode(FetchResult result, ReadOnlySpan<byte> batches, UnixMillis now, out Error? damage)
    {
        RecordBatchSequence sequence = new(batches);
        Invariant.Check(sequence.MoveNext(), "a fetch answers whole batches");
        ReadOnlySpan<byte> batch = sequence.Current;
        RecordBatchHeader header = new(batch);
        damage = null;
        if (!header.IsControl)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? refused);
            if (refused is { } reason)
            {
                damage = StoredBatch.Unreadable(header, reason);
                return batch.Length;
            }

            foreach (Record record in reader)
            {
                if (record.Offset < next)
                {
                    continue;
                }

                if (RecordTtl.TryShow(record, now, isCompacted, out Record shown))
                {
                    Append(result, shown, header.Lane);
                }

                next = record.Offset.Next;
                last = header.LeaderEpoch;
                if (IsDone)
                {
                    return batch.Length;
                }
            }
        }

        if (header.NextOffset >= next)
        {
            (next, last) = (header.NextOffset, header.LeaderEpoch);
        }

        return batch.Length;
    }

    private void Append(FetchResult result, in Record record, PriorityLane lane)
    {
        int size = MessageEncoder.FieldSize(record, lane, partition.Value);
        if (buffer.Length > 0 && buffer.Length + size > maxBytes)
        {
            Cut(result);
        }

        MessageEncoder.Append(buffer, 2, record, lane, partition.Value);
        delivered++;
    }

    /// <summary>Finishes and writes the current response, if any.</summary>
    private void Cut(FetchResult result)
    {
        if (buffer.Length == 0)
        {
            return;
        }

        int size =
            WireSize.Int64(next.Value)
            + WireSize.Int64(result.HighWatermark.Value)
            + WireSize.Int64(result.LogStartOffset.Value)
            + WireSize.OptionalInt32(last.Value);
        WireWriter writer = new(buffer.Extend(size));
        writer.Int64(3, next.Value);
        writer.Int64(4, result.HighWatermark.Value);
        writer.Int64(5, result.LogStartOffset.Value);
        writer.OptionalInt32(6, last.Value);
        responses.Write(this);
        largest = Math.Max(largest, buffer.Length);
        buffer.Clear();
    }
}
