using System.Text;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// Resolves a request's topic and partition to the partition's queue. A known name costs one comparison with the previous name, or one
/// lookup. The topic metadata is read for each batch, so deletion or re-creation is detected immediately.
/// </summary>
internal sealed class StreamTopics(ITopicRequests topics, StreamAccess access)
{
    /// <summary>The capacity of a stream's name cache. The cache is cleared when it is full.</summary>
    private const int MaxNames = 1024;

    private readonly Dictionary<string, StreamTopic> byName = new(StringComparer.Ordinal);
    private StreamTopic? current;

    /// <summary>The internal name of the topic of the last request.</summary>
    public string? CurrentName => current?.Name;

    /// <summary>Codes: InvalidArgument, Unauthenticated, PermissionDenied, InvalidTopicName, UnknownTopic, UnknownPartition.</summary>
    /// <param name="name">The topic name in UTF-8; empty means the previous request's topic.</param>
    public Error? Find(ReadOnlySpan<byte> name, int partition, out StreamTarget target)
    {
        target = default;
        if (!name.IsEmpty && (current is null || !name.SequenceEqual(current.Utf8)))
        {
            current = Remember(name);
        }

        if (current is null)
        {
            return new Error(ErrorCode.InvalidArgument, "the first request of a stream must specify a topic");
        }

        if (access.Authorize(current.Name, ref current.Decided) is { } denied)
        {
            return denied;
        }

        if (!topics.Describe(current.Name).TryGet(out TopicImage? image, out Error error))
        {
            return error;
        }

        if (!PartitionLookup.IsPartitionOf(image, partition))
        {
            return PartitionLookup.Unknown(image, partition);
        }

        target = new StreamTarget(new TopicPartition(image.Id, new PartitionIndex(partition)), current.QueueOf(image, partition));
        return null;
    }

    private StreamTopic Remember(ReadOnlySpan<byte> utf8)
    {
        Span<char> chars = stackalloc char[utf8.Length];
        ReadOnlySpan<char> name = chars[..Encoding.UTF8.GetChars(utf8, chars)];
        if (byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out StreamTopic? known))
        {
            return known;
        }

        if (byName.Count == MaxNames)
        {
            byName.Clear();
        }

        string said = name.ToString();
        StreamTopic added = new(access.ToInternal(said), utf8.ToArray());
        byName.Add(said, added);
        return added;
    }

    /// <param name="name">The internal name.</param>
    /// <param name="utf8">The name as the client sent it.</param>
    private sealed class StreamTopic(string name, byte[] utf8)
    {
        /// <summary>The policy under which the stream was authorized to publish to the topic.</summary>
        public AccessPolicy? Decided;

        private TopicImage? image;
        private PendingBatchQueue?[] lines = [];

        public string Name => name;

        public byte[] Utf8 => utf8;

        public PendingBatchQueue QueueOf(TopicImage now, int partition)
        {
            if (!ReferenceEquals(image, now))
            {
                // A re-created topic has new partitions. An altered topic keeps its queues.
                PendingBatchQueue?[] kept = image?.Id == now.Id ? lines : [];
                lines = new PendingBatchQueue?[now.Partitions.Count];
                kept.AsSpan(0, Math.Min(kept.Length, lines.Length)).CopyTo(lines);
                image = now;
            }

            return lines[partition] ??= new PendingBatchQueue();
        }
    }
}

/// <summary>The destination of a streamed batch.</summary>
internal readonly record struct StreamTarget(TopicPartition Partition, PendingBatchQueue Queue);
