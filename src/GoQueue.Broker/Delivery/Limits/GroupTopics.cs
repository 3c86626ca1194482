using System.Buffers;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// Finds the topics in which a group may hold permits, with one call per node. A consumer can poll a topic that its group does not declare,
/// and only the leaders know that.
/// </summary>
internal sealed class GroupTopics
{
    private readonly IMetadataLog metadata;
    private readonly BrokerEnvironment environment;
    private readonly PartitionTable partitions;
    private readonly Func<TopicPartition, GroupId, bool> isLoaded;

    /// <param name="isLoaded">Returns whether this node has a group's delivery in memory.</param>
    public GroupTopics(
        IMetadataLog metadata,
        BrokerEnvironment environment,
        PartitionTable partitions,
        Func<TopicPartition, GroupId, bool> isLoaded
    )
    {
        this.metadata = metadata;
        this.environment = environment;
        this.partitions = partitions;
        this.isLoaded = isLoaded;
        environment.Peers?.OnCall(PeerMessageKind.GroupTopics, HandleAsync);
    }

    /// <summary>Returns null if a node that may lead partitions does not respond.</summary>
    public async Task<IReadOnlyList<TopicImage>?> FindAsync(MetadataImage image, GroupImage group)
    {
        if (image.Level < FeatureLevel.GroupTopics)
        {
            return image.Topics;
        }

        Task<TopicId[]?>[] calls =
        [
            FindHereAsync(group.Id, image.Version),
            .. image
                .Brokers.Where(broker => broker.MayLead && environment.Peers is { } peers && broker.Node != peers.Self)
                .Select(broker => CallAsync(broker.Node, group.Id, image.Version)),
        ];
        await TaskWaiting.AllAsync(calls);
        HashSet<TopicId> found = [];
        foreach (Task<TopicId[]?> call in calls)
        {
            if (await call is not { } topics)
            {
                return null;
            }

            found.UnionWith(topics);
        }

        return [.. image.Topics.Where(topic => found.Contains(topic.Id) || group.Declares(topic.Name))];
    }

    private async Task<TopicId[]?> CallAsync(NodeId node, GroupId group, long version)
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

    private static TopicId[]? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        TopicId[] topics = new TopicId[from.ReadCount(16, int.MaxValue)];
        for (int i = 0; i < topics.Length; i++)
        {
            topics[i] = new TopicId(from.ReadGuid());
        }

        return from.IsAtEnd ? topics : null;
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (PermitUsageQuery.Read(message.Payload.Span) is not { } query)
        {
            return new Error(ErrorCode.InvalidArgument, "the query for the topics of a group is malformed");
        }

        if (await FindHereAsync(query.Group, query.MetadataVersion) is not { } topics)
        {
            return new Error(ErrorCode.MetadataUnavailable, "the node's metadata is not current");
        }

        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(topics.Length);
        Array.ForEach(topics, topic => to.WriteGuid(topic.Value));
        return new PeerReply(SharedBuffer.CopyOf(to.WrittenSpan));
    }

    /// <summary>Applies the caller's metadata version first, so that later permit requests go to the caller.</summary>
    private async Task<TopicId[]?> FindHereAsync(GroupId id, long version)
    {
        MetadataImage image = await metadata.ReachAsync(version, PollBudget.Permits, environment.Time, CancellationToken.None);
        if (image.Version < version || !image.TryGetGroup(id, out GroupImage? group))
        {
            return null;
        }

        // A replica that is about to lead may have stored leases or rates that no delivery has loaded.
        bool isStored = group.Settings is { } settings && (settings.DurableLeases || RateBucket.IsSlow(settings.Rate));
        PartitionLoop[] loops = [.. partitions.InOrder().Where(static loop => loop.HasGroups)];
        bool[] isRead = Array.ConvertAll(loops, loop => isLoaded(loop.Partition, id));
        TaskCompletionSource inspected = new(TaskCreationOptions.RunContinuationsAsynchronously);
        environment.Tasks.Observe(InspectAsync(), "finding a group's topics");
        await inspected.CompletedAsync(PollBudget.Permits, environment.Time, CancellationToken.None); // a blocked partition is left out
        return [.. loops.Where((_, i) => isRead[i]).Select(static loop => loop.Partition.Topic).Distinct()];

        async Task InspectAsync()
        {
            await TaskWaiting.AllAsync(
                Enumerable
                    .Range(0, isStored ? loops.Length : 0)
                    .Where(i => !isRead[i])
                    .Select(async i =>
                        isRead[i] = await loops[i].InspectAsync(state => state.Cursors.TryGet(id, out _)) is { IsOk: true, Value: true }
                    )
            );
            inspected.TrySetResult();
        }
    }
}
