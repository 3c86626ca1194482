using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>Makes the deleted topic of an SQS queue a queue with the same backlog, when it is restored under another name.</summary>
internal sealed class QueueRestores(
    IDeletedTopicRequests deleted,
    IMetadataLog metadata,
    IGroupAdminRequests groups,
    IPartitionRequests routes
) : IDeletedTopicRequests
{
    public IReadOnlyList<DeletedTopic> ListDeleted() => deleted.ListDeleted();

    public ValueTask<Error?> EraseAsync(string name, CancellationToken cancellationToken) => deleted.EraseAsync(name, cancellationToken);

    public async ValueTask<Result<TopicImage>> RestoreAsync(RestoreTopic request, CancellationToken cancellationToken)
    {
        Result<TopicImage> restored = await deleted.RestoreAsync(request, cancellationToken);
        if (
            request.IsDryRun
            || !restored.TryGet(out TopicImage? topic, out _)
            || TenantName.Of(topic.Name) != TenantName.Of(request.Name)
            || QueueSettings.FindGroup(metadata.Image, request.Name) is not { } former
            || !RenamedTopics.GroupOf(former, request.Name, topic.Name).TryGet(out string? name, out _)
            || metadata.Image.TryGetGroup(name, out _)
        )
        {
            return restored;
        }

        // A caller cannot repeat a restore, so the remaining steps do not end with the request.
        Error error = await CopyAsync(former, name, topic);
        return error.Code == ErrorCode.None
            ? restored
            : new Error(ErrorCode.OutcomeUnknown, $"topic {topic.Name} was restored, but may not be an SQS queue: {error.Detail}");
    }

    /// <summary>The group gets its topic last, so that no SQS client receives a deleted message.</summary>
    private async Task<Error> CopyAsync(GroupImage former, string name, TopicImage topic)
    {
        using OperationReply position = await routes.OperateAsync(
            new TopicPartition(topic.Id, default),
            GroupQuery.Describe(former.Id),
            CancellationToken.None
        );
        if (PositionReply.Read(position.Body.Span) is not { Committed.IsNone: false })
        {
            return position.Error; // without an offset, the group belongs to a later queue of the same name
        }

        DeclareGroupRequest declaration = new(name, DeclareMode.Create, _ => former.Settings! with { Topics = [] })
        {
            Start = GroupStart.Earliest,
            Order = former.Order,
        };
        Result<GroupImage> created = await groups.DeclareAsync(declaration, CancellationToken.None);
        if (!created.IsOk)
        {
            return created.Error;
        }

        PartitionOperation copy = new CopySettlementsOperation(former.Id, created.Value.Id).ToOperation();
        foreach (TopicPartition partition in topic.PartitionIds())
        {
            using OperationReply reply = await routes.OperateAsync(partition, copy, CancellationToken.None);
            if (reply.Error.Code != ErrorCode.None)
            {
                return reply.Error;
            }
        }

        declaration = new(name, DeclareMode.Alter, settings => settings with { Topics = [topic.Name] });
        return (await groups.DeclareAsync(declaration, CancellationToken.None)).Error;
    }
}
