using System.Numerics;
using System.Runtime.InteropServices;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Produce;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>Converts a Kafka message, and computes the checksums by which a message and its copy are compared.</summary>
internal static class MessageCopy
{
    private const ulong GoldenRatio = 0x9E3779B97F4A7C15;

    public static ProducerMessage Of(Source source)
    {
        long? millis = TimestampOf(source);
        if (millis > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            throw CommandFailure.Refused(
                $"the message at offset {source.Offset} of {source.Topic}-{source.Partition.Value} has the timestamp {millis}, which is after the year 9999",
                "exclude the topic with --topics, and copy it with a Kafka tool such as MirrorMaker 2"
            );
        }

        return ProducerMessage.OfBytes(source.Message.Key, source.Message.Value) with
        {
            Partition = source.Partition.Value,
            Timestamp = millis is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(millis.Value),
            Headers = HeadersOf(source),
        };
    }

    /// <summary>The uncompressed size of the key, the value and the headers.</summary>
    public static long SizeOf(Source source) =>
        (source.Message.Key?.Length ?? 0L)
        + (source.Message.Value?.Length ?? 0)
        + source.Message.Headers.Sum(static one => one.Key.Length + (one.GetValueBytes()?.Length ?? 0) + 2);

    public static ulong Checksum(Source source) =>
        Checksum(TimestampOf(source), source.Message.Key, source.Message.Value, HeadersOf(source));

    /// <summary>Omits the timestamp if the original has none, because the copy then has the time of the import.</summary>
    public static ulong Checksum(ConsumedMessage copy, Source original) =>
        Checksum(TimestampOf(original) is null ? null : copy.Timestamp.ToUnixTimeMilliseconds(), copy.Key, copy.Value, copy.Headers);

    /// <summary>Appends a value to a checksum. The result depends on the order of the values.</summary>
    public static ulong Append(ulong checksum, ulong value) => (BitOperations.RotateLeft(checksum, 29) ^ value) * GoldenRatio + 1;

    private static ulong Checksum(long? timestamp, byte[]? key, byte[]? value, IReadOnlyList<RecordHeader> headers)
    {
        ulong checksum = (ulong)(timestamp ?? 0);
        Add(key, key is null);
        Add(value, value is null);
        foreach (RecordHeader header in headers)
        {
            Add(MemoryMarshal.AsBytes(header.Key.AsSpan()), isNull: false);
            Add(header.Value.Span, header.ValueIsNull);
        }

        return checksum;

        void Add(ReadOnlySpan<byte> field, bool isNull) =>
            checksum = Append(checksum, isNull ? ulong.MaxValue : ((ulong)field.Length << 32) | Crc32C.Compute(field));
    }

    private static long? TimestampOf(Source source) =>
        source.Message.Timestamp is { Type: not Confluent.Kafka.TimestampType.NotAvailable, UnixTimestampMs: >= 0 and var millis }
            ? millis
            : null;

    private static RecordHeader[] HeadersOf(Source source) =>
        source.Message.Headers is { Count: > 0 } headers
            ? CopiedHeaders.Of(headers.Select(static one => new RecordHeader(one.Key, one.GetValueBytes(), one.GetValueBytes() is null)))
            : [];
}
