using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Text;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// An internal header that records who published a delayed message. The leader appends it after validation, so it counts toward no limit
/// and travels with the message. It is removed before a client sees the message.
/// </summary>
internal static class ProducerHeader
{
    /// <summary>Maximum name length in characters. Longer names, which tokens can contain, are truncated.</summary>
    public const int MaxChars = 200;

    public const int MaxBytes = MaxChars * 4;

    /// <summary>Encodes the name as UTF-8; null yields an empty array.</summary>
    public static byte[] Encode(string? name) => Encoding.UTF8.GetBytes(BoundedText.Cut(name ?? string.Empty, MaxChars));

    /// <summary>Replaces each batch by one with the header.</summary>
    /// <param name="producer">If empty, the batches are unchanged.</param>
    /// <param name="room">An empty buffer that receives the new batches.</param>
    public static void AddTo(DelayedMessage[] messages, ReadOnlySpan<byte> producer, PooledBytes room)
    {
        if (producer.IsEmpty)
        {
            return;
        }

        using RecordBatchBuilder builder = new();
        int[] starts = new int[messages.Length + 1];
        for (int i = 0; i < messages.Length; i++)
        {
            room.Write(With(builder, messages[i].Batch.Span, producer));
            starts[i + 1] = room.Length;
        }

        for (int i = 0; i < messages.Length; i++) // slice only after the buffer has stopped growing
        {
            messages[i] = messages[i] with { Batch = room.Memory[starts[i]..starts[i + 1]] };
        }
    }

    /// <summary>Adds the header to a single batch.</summary>
    public static ReadOnlyMemory<byte> AddTo(ReadOnlyMemory<byte> batch, ReadOnlySpan<byte> producer)
    {
        using RecordBatchBuilder builder = new();
        return producer.IsEmpty ? batch : With(builder, batch.Span, producer).ToArray();
    }

    /// <summary>Removes the header. Returns the original batch and the publisher's name, which is null if absent.</summary>
    public static (ReadOnlyMemory<byte> Batch, string? Producer) Split(ReadOnlyMemory<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            Record published = record.WithoutLastHeader(DelayHeaders.Producer, out ReadOnlySpan<byte> producer);
            if (!producer.IsEmpty)
            {
                using RecordBatchBuilder builder = new();
                builder.Reset(lane: reader.Header.Lane);
                builder.TryAppendCopy(record.Timestamp, published, default, default, int.MaxValue);
                return (builder.BuildInPlace().ToArray(), Encoding.UTF8.GetString(producer));
            }
        }

        return (batch, null);
    }

    private static ReadOnlySpan<byte> With(RecordBatchBuilder builder, ReadOnlySpan<byte> batch, ReadOnlySpan<byte> producer)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        builder.Reset(lane: reader.Header.Lane);
        foreach (Record record in reader)
        {
            builder.TryAppendCopy(record.Timestamp, record, DelayHeaders.Producer, producer, int.MaxValue);
        }

        return builder.BuildInPlace();
    }
}
