using System.Text.Unicode;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Tracing;

/// <summary>The message details that trace events include, as views of the record's bytes.</summary>
internal readonly ref struct MessageFacts
{
    private const int LongestKey = 256;

    public UnixMillis Published { get; init; }

    /// <summary>The key; empty if it is not text or is too long.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The producer's trace context, or null.</summary>
    public TraceContext? Context { get; init; }

    /// <summary>The previous location of a dead-lettered or redriven message.</summary>
    public ReadOnlySpan<byte> Source { get; init; }

    public static MessageFacts Of(in Record record)
    {
        TraceContext? context = null;
        ReadOnlySpan<byte> source = default;
        if (record.Headers.Count > 0)
        {
            foreach (RecordHeaderView header in record.Headers)
            {
                if (header.Key.SequenceEqual("traceparent"u8))
                {
                    context = TraceContext.TryParse(header.Value, out TraceContext made) ? made : null;
                }
                else if (header.Key.SequenceEqual("goqueue-dlq-source"u8) || header.Key.SequenceEqual("goqueue-redriven-from"u8))
                {
                    source = header.Value;
                }
            }
        }

        return new MessageFacts
        {
            Published = record.Timestamp,
            Key = record.Key.Length <= LongestKey && Utf8.IsValid(record.Key) ? record.Key : default,
            Context = context,
            Source = source,
        };
    }

    /// <summary>Copies the details from a single-message batch.</summary>
    public static CachedMessageFacts? Keep(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            return Of(record).Keep();
        }

        return null;
    }

    /// <summary>Copies the details so that they outlive the batch.</summary>
    public CachedMessageFacts Keep() => new(Published, Key.ToArray(), Context, Source.ToArray());
}

/// <summary>A copy of <see cref="MessageFacts"/> that owns its bytes.</summary>
internal sealed record CachedMessageFacts(UnixMillis Published, byte[] Key, TraceContext? Context, byte[] Source)
{
    public MessageFacts Facts =>
        new()
        {
            Published = Published,
            Key = Key,
            Context = Context,
            Source = Source,
        };
}
