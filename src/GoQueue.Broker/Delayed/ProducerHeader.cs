using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Who published a message that waits. The leader adds it as the last header once the message has passed all checks, so it counts for no limit and goes wherever the message goes. It is taken off
/// before anybody sees the message.
/// </summary>
internal static class ProducerHeader
{
    /// <summary>Of a name, which a token may make any length; what is longer is cut.</summary>
    public const int MaxLetters = 200;

    public const int MaxBytes = MaxLetters * 4;

    /// <summary>UTF-8; empty for nobody.</summary>
    public static byte[] Encode(string? name) => Encoding.UTF8.GetBytes(name is { Length: > MaxLetters } ? name[..MaxLetters] : name ?? string.Empty);

    /// <summary>Replaces each batch by one with the header.</summary>
    /// <param name="producer">Empty: they stay as they are.</param>
    /// <param name="room">Empty; holds the new batches.</param>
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

        for (int i = 0; i < messages.Length; i++) // only now the room stays where it is
        {
            messages[i] = messages[i] with { Batch = room.Memory[starts[i]..starts[i + 1]] };
        }
    }

    /// <summary>The same of one batch.</summary>
    public static ReadOnlyMemory<byte> AddTo(ReadOnlyMemory<byte> batch, ReadOnlySpan<byte> producer)
    {
        using RecordBatchBuilder builder = new();
        return producer.IsEmpty ? batch : With(builder, batch.Span, producer).ToArray();
    }

    /// <summary>The batch as it was published, and who did that; null when it does not say.</summary>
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
