using System.Reflection;
using System.Runtime.InteropServices;

namespace GoQueue.Platform;

/// <summary>Loads the bundled librdkafka, and makes the calls that Confluent.Kafka does not offer. Call <see cref="Bind"/> first.</summary>
public static partial class Librdkafka
{
    private const string Name = "librdkafka";

    /// <summary>The builds for Linux in order of preference. Only the first has Kerberos, for which it needs libsasl2.so.3.</summary>
    private static readonly string[] Builds = ["librdkafka.so", "centos8-librdkafka.so", "alpine-librdkafka.so"];

    private static readonly Lazy<nint> Bundled = new(LoadBundled);
    private static readonly HashSet<Assembly> Bound = [];
    private static readonly Lock Gate = new();

    /// <summary>
    /// Binds an assembly to the first bundled build that loads. The default search would try the system's library before the second build,
    /// and an older version crashes the process. Call this before the assembly's first use of librdkafka; further calls have no effect.
    /// Returns false if no build loads.
    /// </summary>
    public static bool Bind(Assembly client)
    {
        if (!OperatingSystem.IsLinux())
        {
            return true;
        }

        if (Bundled.Value == 0)
        {
            return false;
        }

        lock (Gate)
        {
            foreach (Assembly assembly in new[] { client, typeof(Librdkafka).Assembly }.Where(Bound.Add))
            {
                NativeLibrary.SetDllImportResolver(assembly, static (name, _, _) =>
                    name.Contains(Name, StringComparison.Ordinal) ? Bundled.Value : 0
                );
            }
        }

        return true;
    }

    private static nint LoadBundled()
    {
        string[] folders =
        [
            AppContext.BaseDirectory,
            .. $"{AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES")}".Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries),
        ];
        foreach (string path in Builds.SelectMany(build => folders.Select(folder => Path.Combine(folder, build))))
        {
            if (NativeLibrary.TryLoad(path, out nint library))
            {
                return library;
            }
        }

        return 0;
    }

    /// <summary>Returns whether a client property has a valid value, or null if librdkafka does not know the property.</summary>
    public static bool? Accepts(string property, string value)
    {
        const int Unknown = -2;
        nint config = NewConfig();
        int result = SetConfig(config, property, value, 0, 0);
        DestroyConfig(config);
        return result == Unknown ? null : result == 0;
    }

    /// <summary>Reads a group's committed offsets with their metadata. Blocks for up to <c>socket.timeout.ms</c>.</summary>
    /// <param name="found">Receives the topic, partition, offset and metadata of each commit.</param>
    /// <returns>The Kafka error code; 0 on success.</returns>
    public static unsafe int ReadCommits(
        SafeHandle client,
        string group,
        IEnumerable<(string Topic, int Partition)> partitions,
        Action<string, int, long, string> found
    )
    {
        nint asked = NewList(0);
        foreach ((string topic, int partition) in partitions)
        {
            _ = AddToList(asked, topic, partition);
        }

        nint request = NewRequest(group, asked);
        nint queue = NewQueue(client);
        ListGroupOffsets(client, in request, 1, 0, queue);
        nint response = Poll(queue, Timeout.Infinite);
        try
        {
            if (ErrorOf(response) is not 0 and int error)
            {
                return error;
            }

            ListHeader* list = (ListHeader*)PartitionsOf(*(nint*)GroupsOf(response, out _));
            foreach (ListItem item in new ReadOnlySpan<ListItem>((void*)list->Items, list->Count))
            {
                if (item.Error != 0)
                {
                    return item.Error;
                }

                if (item.Offset >= 0)
                {
                    string metadata = item.Metadata == 0 ? string.Empty : Marshal.PtrToStringUTF8(item.Metadata, (int)item.MetadataSize);
                    found(Marshal.PtrToStringUTF8(item.Topic)!, item.Partition, item.Offset, metadata);
                }
            }

            return 0;
        }
        finally
        {
            DestroyEvent(response);
            DestroyQueue(queue);
            DestroyRequest(request);
            DestroyList(asked);
        }
    }

    [LibraryImport(Name, EntryPoint = "rd_kafka_conf_new")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint NewConfig();

    [LibraryImport(Name, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetConfig(nint config, string name, string value, nint error, nuint errorSize);

    [LibraryImport(Name, EntryPoint = "rd_kafka_conf_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void DestroyConfig(nint config);

    [LibraryImport(Name, EntryPoint = "rd_kafka_topic_partition_list_new")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint NewList(int capacity);

    [LibraryImport(Name, EntryPoint = "rd_kafka_topic_partition_list_add", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint AddToList(nint list, string topic, int partition);

    [LibraryImport(Name, EntryPoint = "rd_kafka_topic_partition_list_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void DestroyList(nint list);

    [LibraryImport(Name, EntryPoint = "rd_kafka_ListConsumerGroupOffsets_new", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint NewRequest(string group, nint partitions);

    [LibraryImport(Name, EntryPoint = "rd_kafka_ListConsumerGroupOffsets_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void DestroyRequest(nint request);

    [LibraryImport(Name, EntryPoint = "rd_kafka_ListConsumerGroupOffsets")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void ListGroupOffsets(SafeHandle client, in nint requests, nuint count, nint options, nint queue);

    [LibraryImport(Name, EntryPoint = "rd_kafka_queue_new")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint NewQueue(SafeHandle client);

    [LibraryImport(Name, EntryPoint = "rd_kafka_queue_poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Poll(nint queue, int timeoutMillis);

    [LibraryImport(Name, EntryPoint = "rd_kafka_queue_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void DestroyQueue(nint queue);

    [LibraryImport(Name, EntryPoint = "rd_kafka_event_error")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ErrorOf(nint response);

    [LibraryImport(Name, EntryPoint = "rd_kafka_event_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void DestroyEvent(nint response);

    [LibraryImport(Name, EntryPoint = "rd_kafka_ListConsumerGroupOffsets_result_groups")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint GroupsOf(nint response, out nuint count);

    [LibraryImport(Name, EntryPoint = "rd_kafka_group_result_partitions")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint PartitionsOf(nint group);

    /// <summary><c>rd_kafka_topic_partition_list_t</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ListHeader(int Count, int Capacity, nint Items);

    /// <summary><c>rd_kafka_topic_partition_t</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ListItem(
        nint Topic,
        int Partition,
        long Offset,
        nint Metadata,
        nuint MetadataSize,
        nint Opaque,
        int Error,
        nint Private
    );
}
