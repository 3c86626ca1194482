using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace GoQueue.KafkaJudge;

/// <summary>
/// librdkafka itself, which Confluent.Kafka brings along: for its share consumer, which that does not offer, and for loads, which it would
/// slow down.
/// </summary>
internal static partial class Librdkafka
{
    private const string Library = "librdkafka";

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    public static partial nint NewSettings();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Set(nint settings, string name, string value, Span<byte> why, nuint length);

    /// <param name="kind">0 for a producer, 1 for a consumer.</param>
    [LibraryImport(Library, EntryPoint = "rd_kafka_new")]
    public static partial nint NewClient(int kind, nint settings, Span<byte> why, nuint length);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_new", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint NewTopic(nint client, string name, nint settings);

    [LibraryImport(Library, EntryPoint = "rd_kafka_produce")]
    public static partial int Produce(
        nint topic,
        int partition,
        int flags,
        nint value,
        nuint valueLength,
        nint key,
        nuint keyLength,
        nint tag
    );

    [LibraryImport(Library, EntryPoint = "rd_kafka_last_error")]
    public static partial int LastError();

    [LibraryImport(Library, EntryPoint = "rd_kafka_flush")]
    public static partial int Flush(nint client, int timeoutMillis);

    [LibraryImport(Library, EntryPoint = "rd_kafka_queue_new")]
    public static partial nint NewQueue(nint client);

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_start_queue")]
    public static partial int StartReading(nint topic, int partition, long offset, nint queue);

    /// <param name="take">Is given each message, which begins with its error code, and the tag.</param>
    /// <returns>How many there were.</returns>
    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_callback_queue")]
    public static unsafe partial int Consume(nint queue, int timeoutMillis, delegate* unmanaged<int*, long*, void> take, long* tag);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_new")]
    public static partial nint NewConsumer(nint settings, Span<byte> why, nuint length);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_new")]
    public static partial nint NewList(int size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_add", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Add(nint list, string topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_subscribe")]
    public static partial int Subscribe(nint consumer, nint topics);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_poll")]
    public static partial nint Poll(nint consumer, int timeoutMillis, out nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_count")]
    public static partial nuint Count(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_get")]
    public static partial nint Get(nint messages, nuint index);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_destroy")]
    public static partial void Free(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_delivery_count")]
    public static partial short DeliveryOf(nint message);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_acknowledge_type")]
    public static partial nint Acknowledge(nint consumer, nint message, int kind);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_close")]
    public static partial nint Close(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_destroy")]
    public static partial nint Destroy(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_string")]
    private static partial nint TextOf(nint error);

    public static string? Why(nint error) => error == 0 ? null : Marshal.PtrToStringUTF8(TextOf(error));

    /// <summary>As librdkafka lays it out (rd_kafka_message_t).</summary>
    [StructLayout(LayoutKind.Sequential)]
    public readonly struct Message
    {
        public readonly int Error;
        public readonly nint Topic;
        public readonly int Partition;
        public readonly nint Value;
        public readonly nuint Length;
        public readonly nint Key;
        public readonly nuint KeyLength;
        public readonly long Offset;
        public readonly nint Private;
    }
}
