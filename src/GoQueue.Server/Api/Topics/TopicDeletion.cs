using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// Deletes topics for REST and gRPC, with dry-run support. Codes: UnknownTopic, PreconditionFailed, and those of the metadata log.
/// </summary>
internal sealed class TopicDeletion(
    ITopicRequests topics,
    IPartitionRoutes partitions,
    Func<IGroupRequests> groups,
    Func<IDeletedTopicRequests> deleted
)
{
    public async ValueTask<Result<V1.DeleteTopicResponse>> DeleteAsync(V1.DeleteTopicRequest request, CancellationToken cancellationToken)
    {
        if (request.DryRun || request.HasExpectedVersion)
        {
            if (!topics.Describe(request.Name).TryGet(out TopicImage? topic, out Error unknown))
            {
                return unknown;
            }

            if (request.HasExpectedVersion && topic.Version != request.ExpectedVersion)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"topic {topic.Name} is now at version {topic.Version}, not {request.ExpectedVersion}: nothing was deleted"
                );
            }

            if (request.DryRun)
            {
                return new V1.DeleteTopicResponse { Plan = await PlanAsync(topic, cancellationToken) };
            }
        }

        Error? refused =
            request.Now ? await deleted().EraseAsync(request.Name, cancellationToken)
            : (await topics.DeleteAsync(request.Name, cancellationToken)) is { IsOk: false } failed ? failed.Error
            : null;
        return refused is { } error ? error : new V1.DeleteTopicResponse();
    }

    private async ValueTask<V1.TopicDeletion> PlanAsync(TopicImage topic, CancellationToken cancellationToken)
    {
        V1.TopicDeletion plan = new()
        {
            Name = topic.Name,
            Version = topic.Version,
            Partitions = topic.Partitions.Count,
        };
        Result<IReadOnlyList<LaneStatistics>> read = await groups().DescribeLanesAsync(topic.Name, null, cancellationToken);
        plan.Groups = read.IsOk ? read.Value.Select(static lane => lane.Group).OfType<string>().Distinct().Count() : 0;
        long messages = 0;
        foreach (PartitionImage partition in topic.Partitions)
        {
            TopicPartition place = new(topic.Id, partition.Index);
            if (
                !(await partitions.OffsetsAsync(place, cancellationToken)).TryGet(out PartitionOffsets offsets, out _)
                || !(await groups().CountMessagesAsync(place, offsets.HighWatermark, cancellationToken)).TryGet(out long some, out _)
            )
            {
                return plan; // the message count is currently unavailable
            }

            messages += some;
        }

        plan.Messages = messages;
        return plan;
    }
}
