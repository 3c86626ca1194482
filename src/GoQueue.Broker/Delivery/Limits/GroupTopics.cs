using System.Buffers;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// Finds the topics in which a group has a position, with one call per node. A consumer can poll a topic that its group does not declare,
/// and only the replicas know that.
/// </summary>
internal sealed class GroupTopics
{
    private readonly IMetadataLog metadata;
    private readonly BrokerEnvironment environment;
    private readonly PartitionTable partitions;

    public GroupTopics(IMetadataLog metadata, BrokerEnvironment environment, PartitionTable partitions)
    {
        this.metadata = metadata;
        this.environment = environment;
        this.partitions = partitions;
        environment.Peers?.OnCall(PeerMessageKind.GroupTopics, HandleAsync);
    }

    /// <summary>Returns whether the last statistics that included the topic showed no position of the group in it.</summary>
    public Func<GroupId, TopicImage, bool> WasUnread { get; set; } = static (_, _) => false;

    /// <summary>
    /// Returns the topics in which the group may hold permits, or null if a node that may lead partitions does not respond.
    /// </summary>
    public async Task<IReadOnlyList<TopicImage>?> FindAsync(MetadataImage image, GroupImage group)
    {
        if (image.Level < FeatureLevel.GroupTopics)
        {
            return image.Topics;
        }

        Dictionary<NodeId, Found?> others = await AskOthersAsync(image, group.Id);
        return others.ContainsValue(null)
            ? null
            : Resolve(image, group, others.Values.SelectMany(static found => found!.Read).Concat(partitions.Cursors.TopicsOf(group.Id)));
    }

    /// <summary>Returns the group's topics, and every topic in which an unavailable partition may hide a position of the group.</summary>
    /// <param name="trustsStatistics">Omits the unavailable topics that the group had not read at the last sample.</param>
    public async Task<IReadOnlyList<TopicImage>> FindPossibleAsync(GroupImage group, bool trustsStatistics = true)
    {
        MetadataImage image = metadata.Image;
        if (image.Level < FeatureLevel.GroupIndexes)
        {
            return image.Topics;
        }

        Dictionary<NodeId, Found?> others = await AskOthersAsync(image, group.Id);
        IEnumerable<TopicImage> unasked =
            from broker in OthersIn(image)
            where others.GetValueOrDefault(broker.Node) is null
            from topic in image.TopicsOn(broker.Node)
            where topic.Partitions.Any(partition => partition.Leader == broker.Node)
            select topic;
        IEnumerable<TopicImage> unavailable = unasked
            .Concat(image.OfflineTopics)
            .Where(topic =>
                !(
                    trustsStatistics
                    && topic.PartitionIds().All(one => environment.Outages.DurationOf(image, one) > TimeSpan.Zero)
                    && WasUnread(group.Id, topic)
                )
            );
        IEnumerable<TopicId> topics = others
            .Values.OfType<Found>()
            .Append(FindHere(image, group.Id))
            .SelectMany(static found => found.Read.Concat(found.Unindexed))
            .Concat(unavailable.Select(static topic => topic.Id))
            .Concat(metadata.Image.Offsets.TopicsOf(group.Id));
        return Resolve(image, group, topics);
    }

    private static TopicImage[] Resolve(MetadataImage image, GroupImage group, IEnumerable<TopicId> found) =>
        [
            .. found
                .Select(id => image.TryGetTopic(id, out TopicImage? topic) ? topic : null)
                .OfType<TopicImage>()
                .Concat(TopicPattern.Find(image, group.Settings?.Topics ?? []))
                .DistinctBy(static topic => topic.Id)
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal),
        ];

    private static Found? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        Found found = new(ReadTopics(ref from), from.IsAtEnd ? [] : ReadTopics(ref from));
        return from.IsAtEnd ? found : null;
    }

    private static TopicId[] ReadTopics(ref FieldReader from)
    {
        TopicId[] topics = new TopicId[from.ReadCount(16, int.MaxValue)];
        for (int i = 0; i < topics.Length; i++)
        {
            topics[i] = new TopicId(from.ReadGuid());
        }

        return topics;
    }

    private static void Write(ArrayBufferWriter<byte> to, TopicId[] topics)
    {
        to.WriteInt32(topics.Length);
        Array.ForEach(topics, topic => to.WriteGuid(topic.Value));
    }

    private IEnumerable<BrokerImage> OthersIn(MetadataImage image) =>
        image.Brokers.Where(broker => environment.Peers is { } peers && broker.Node != peers.Self);

    private Found FindHere(MetadataImage image, GroupId group)
    {
        // This comes first, because a replica can be opened between the two steps.
        TopicId[] unindexed = [.. partitions.UnindexedIn(image).Where(IsHosted)];
        return new Found(partitions.Cursors.TopicsOf(group), unindexed);

        bool IsHosted(TopicId id) =>
            environment.Peers is not { } peers || (image.TryGetTopic(id, out TopicImage? topic) && topic.Hosts.Contains(peers.Self));
    }

    /// <summary>Asks the other nodes that may lead partitions. The value is null for a node that does not respond.</summary>
    private async Task<Dictionary<NodeId, Found?>> AskOthersAsync(MetadataImage image, GroupId group)
    {
        NodeId[] nodes = [.. OthersIn(image).Where(static broker => broker.MayLead).Select(static broker => broker.Node)];
        Found?[] found = new Found?[nodes.Length];
        await TaskWaiting.AllAsync(nodes.Select(async (node, i) => found[i] = await CallAsync(node, group, image.Version)));
        return nodes.Zip(found).ToDictionary();
    }

    private async Task<Found?> CallAsync(NodeId node, GroupId group, long version)
    {
        SharedBuffer request = SharedBuffer.CopyOf(new PermitUsageQuery(group, version).ToOperation().Body.Span);
        Result<SharedBuffer> reply = await environment.Peers!.CallAsync(
            node,
            PeerMessageKind.GroupTopics,
            PeerChannel.Request,
            request,
            PollBudget.Request,
            CancellationToken.None
        );
        using SharedBuffer? body = reply.IsOk ? reply.Value : null;
        return body is null ? null : Read(body.Span);
    }

    /// <summary>Applies the caller's metadata version first, so that later permit requests go to the caller.</summary>
    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (PermitUsageQuery.Read(message.Payload.Span) is not { } query)
        {
            return new Error(ErrorCode.InvalidArgument, "the query for the topics of a group is malformed");
        }

        MetadataImage image = await metadata.ReachAsync(query.MetadataVersion, PollBudget.Permits, environment.Time, cancellationToken);
        if (image.Version < query.MetadataVersion)
        {
            return new Error(ErrorCode.MetadataUnavailable, "the node's metadata is not current");
        }

        Found found = FindHere(image, query.Group);
        ArrayBufferWriter<byte> to = new();
        Write(to, found.Read);
        if (image.Level >= FeatureLevel.GroupIndexes)
        {
            Write(to, found.Unindexed);
        }

        return new PeerReply(SharedBuffer.CopyOf(to.WrittenSpan));
    }

    /// <param name="Unindexed">The topics with a replica that the node has not opened.</param>
    private sealed record Found(TopicId[] Read, TopicId[] Unindexed);
}
