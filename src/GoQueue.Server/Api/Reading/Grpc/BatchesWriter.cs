using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Grpc.Wire;
using Grpc.Core;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>
/// Writes stored batches into a subscription response unchanged, after one field header. Batches are inspected only if messages must be
/// counted.
/// </summary>
internal sealed class BatchesWriter(GrpcResponseStream<ISubscriptionWriter> responses, Offset from, long maxMessages) : ISubscriptionWriter
{
    private long delivered;

    // The pending response:
    private FetchResult? result;
    private Offset next;
    private LeaderEpoch last;
    private int length;

    public bool IsDone => maxMessages > 0 && delivered >= maxMessages;

    public ValueTask SendAsync(FetchResult fetched)
    {
        (result, next, last, length) = (fetched, fetched.NextOffset, fetched.LastEpoch, 0);
        foreach (BufferSlice slice in fetched.Slices)
        {
            length +=
                maxMessages == 0 ? slice.Length
                : IsDone ? 0
                : Count(slice.Span);
        }

        if (length > 0) // otherwise the fetch timed out without data
        {
            responses.Write(this);
        }

        result = null;
        return length > 0 ? responses.FlushAsync() : ValueTask.CompletedTask;
    }

    public void WriteTo(SerializationContext message)
    {
        FetchResult fetched = result!;
        int head =
            WireSize.Int64(next.Value)
            + WireSize.Int64(fetched.HighWatermark.Value)
            + WireSize.Int64(fetched.LogStartOffset.Value)
            + WireSize.OptionalInt32(last.Value)
            + WireSize.Bytes(length)
            - length;
        message.SetPayloadLength(head + length);
        IBufferWriter<byte> output = message.GetBufferWriter();
        WireWriter writer = new(output.GetSpan(head));
        writer.Int64(3, next.Value);
        writer.Int64(4, fetched.HighWatermark.Value);
        writer.Int64(5, fetched.LogStartOffset.Value);
        writer.OptionalInt32(6, last.Value);
        writer.BytesPrefix(1, length);
        Invariant.Check(writer.Written == head, "a response head has the size computed for it", head, writer.Written);
        output.Advance(head);
        int left = length;
        foreach (BufferSlice slice in fetched.Slices)
        {
            int taken = Math.Min(left, slice.Length);
            output.Write(slice.Span[..taken]);
            left -= taken;
        }

        message.Complete();
    }

    public void Dispose()
    {
        // Nothing is held between results.
    }

    /// <summary>Returns the size of the batches up to and including the one that reaches the message limit.</summary>
    private int Count(ReadOnlySpan<byte> batches)
    {
        int counted = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            counted += batch.Length;
            if (!header.IsControl && header.NextOffset > from)
            {
                // A first batch that begins before the start counts by its offsets, which is exact unless it was compacted.
                delivered += header.BaseOffset >= from ? header.RecordCount : Math.Min(header.RecordCount, header.NextOffset - from);
            }

            if (IsDone)
            {
                next = header.NextOffset;
                last = header.LeaderEpoch;
                break;
            }
        }

        return counted;
    }
}
