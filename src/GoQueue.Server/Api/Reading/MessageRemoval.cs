using System.Globalization;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading;

/// <summary>
/// Deletes the oldest messages of a partition for REST and gRPC, or counts them in a dry run. Codes: those of
/// <see cref="MessageDeletion"/>.
/// </summary>
internal sealed class MessageRemoval(IPartitionRoutes partitions, Func<IGroupRequests> groups)
{
    /// <param name="before">The first offset to keep; none deletes all messages.</param>
    public async ValueTask<Result<V1.DeleteMessagesResponse>> DeleteAsync(
        V1.IPlannedRequest choice,
        TopicImage topic,
        TopicPartition partition,
        Offset before,
        CancellationToken cancellationToken
    )
    {
        V1.DeleteMessagesResponse response = new();
        Result<V1.Plan?> ran = await PlanRunner.RunAsync(choice, LookAsync, DeleteAsync);
        response.Plan = ran.IsOk ? ran.Value : null;
        return ran.IsOk ? response : ran.Error;

        async ValueTask<Result<IReadOnlyList<PlannedChange>>> LookAsync()
        {
            if (!(await partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets offsets, out Error error))
            {
                return error;
            }

            if (MessageDeletion.Check(topic.Settings.CleanupPolicy, partition.Partition, before, offsets.HighWatermark) is { } wrong)
            {
                return wrong;
            }

            before = before.IsNone ? offsets.HighWatermark : before; // later messages are not in the plan and are kept
            return before <= offsets.LogStart ? (PlannedChange[])[]
                : (await groups().CountMessagesAsync(partition, before, cancellationToken)).TryGet(out long messages, out error)
                    ? (PlannedChange[])
                        [
                            new PlannedChange(
                                $"messages of {topic.Name}/{partition.Partition} before offset {before}",
                                messages.ToString(CultureInfo.InvariantCulture),
                                null
                            ),
                        ]
                : error;
        }

        async ValueTask<Error> DeleteAsync()
        {
            Result<Offset> deleted = await partitions.DeleteMessagesAsync(partition, before, cancellationToken);
            response.LogStartOffset = deleted.IsOk ? deleted.Value.Value : 0;
            return deleted.Error;
        }
    }
}
