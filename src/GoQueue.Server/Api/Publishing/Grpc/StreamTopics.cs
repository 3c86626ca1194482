using System.Text;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// From the topic and partition of a request to the partition and its line, cheap for a topic seen before: a comparison with the last name, or one
/// look-up. The topic itself is asked for each batch, so a topic that was deleted or made again is noticed at once.
/// </summary>
internal sealed class StreamTopics(ITopicRequests topics, StreamAccess access)
{
    /// <summary>Names remembered by one stream; beyond it the stream forgets them all and learns anew.</summary>
    private const int MaxNames = 1024;

    private readonly Dictionary<string, StreamTopic> byName = new(StringComparer.Ordinal);
    private StreamTopic? current;

    /// <summary>Codes: InvalidArgument, Unauthenticated, PermissionDenied, InvalidTopicName, UnknownTopic, UnknownPartition.</summary>
    /// <param name="name">UTF-8; empty means the topic of the request before.</param>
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

        if (access.Refuse(current.Name, ref current.Decided) is { } denied)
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

        target = new StreamTarget(new TopicPartition(image.Id, new PartitionIndex(partition)), current.LineOf(image, partition));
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
        StreamTopic added = new(access.Enter(said), utf8.ToArray());
        byName.Add(said, added);
        return added;
    }

    /// <param name="name">In the cluster.</param>
    /// <param name="utf8">As the stream calls it.</param>
    private sealed class StreamTopic(string name, byte[] utf8)
    {
        /// <summary>The rules under which the stream may publish to it.</summary>
        public AccessPolicy? Decided;

        private TopicImage? image;
        private PublishLine?[] lines = [];

        public string Name => name;

        public byte[] Utf8 => utf8;

        public PublishLine LineOf(TopicImage now, int partition)
        {
            if (!ReferenceEquals(image, now))
            {
                // A topic made again under the same name has other partitions; a changed one keeps its lines.
                PublishLine?[] kept = image?.Id == now.Id ? lines : [];
                lines = new PublishLine?[now.Partitions.Count];
                kept.AsSpan(0, Math.Min(kept.Length, lines.Length)).CopyTo(lines);
                image = now;
            }

            return lines[partition] ??= new PublishLine();
        }
    }
}

/// <summary>Where a batch of a stream goes.</summary>
internal readonly record struct StreamTarget(TopicPartition Partition, PublishLine Line);
