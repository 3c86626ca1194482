using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading;

/// <summary>Looks up the offsets of a partition, and advances its log start offset.</summary>
internal sealed class OffsetService(ITopicRequests topics, IPartitionRoutes partitions, Func<IGroupRequests> groups, MessageRemoval removal)
{
    public async ValueTask<Result<V1.GetOffsetsResponse>> GetOffsetsAsync(V1.GetOffsetsRequest request, CancellationToken cancellationToken)
    {
        TopicPartition partition = PartitionLookup.Find(topics, request.Topic, request.Partition).OrThrowRpc().Partition;
        PartitionOffsets offsets = (await partitions.OffsetsAsync(partition, cancellationToken)).OrThrowRpc(partitions, partition);
        V1.GetOffsetsResponse response = new()
        {
            LogStartOffset = offsets.LogStart.Value,
            HighWatermark = offsets.HighWatermark.Value,
            LastStableOffset = offsets.LastStable.Value,
        };
        if (offsets.LastEpoch.Value >= 0)
        {
            response.LastEpoch = offsets.LastEpoch.Value;
        }

        if (
            offsets.LastStable < offsets.HighWatermark
            && await EpochBeforeAsync(partition, offsets.HighWatermark, cancellationToken) is { } newest
        )
        {
            response.HighWatermarkEpoch = newest;
        }

        if (request.HasTimeMs)
        {
            Offset found = (await partitions.OffsetForTimeAsync(partition, new UnixMillis(request.TimeMs), cancellationToken)).OrThrowRpc(
                partitions,
                partition
            );
            if (!found.IsNone)
            {
                response.OffsetForTime = found.Value;
            }

            if (found > offsets.LogStart && await EpochBeforeAsync(partition, found, cancellationToken) is { } epoch)
            {
                response.OffsetForTimeEpoch = epoch;
            }
        }

        if (request.CountMessages)
        {
            response.Messages = (await groups().CountMessagesAsync(partition, offsets.HighWatermark, cancellationToken)).OrThrowRpc(
                partitions,
                partition
            );
        }

        return response;
    }

    public async ValueTask<Result<V1.DeleteMessagesResponse>> DeleteMessagesAsync(
        V1.DeleteMessagesRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request is { HasBeforeOffset: true, BeforeOffset: < 0 })
        {
            throw GrpcErrors.Of(
                new Error(
                    ErrorCode.InvalidArgument,
                    $"before_offset is {request.BeforeOffset}; use 0 or more, or omit it to delete all messages"
                )
            );
        }

        (TopicImage topic, TopicPartition partition) = PartitionLookup.Find(topics, request.Topic, request.Partition).OrThrowRpc();
        return (
            await removal.DeleteAsync(
                request,
                topic,
                partition,
                request.HasBeforeOffset ? new Offset(request.BeforeOffset) : Offset.None,
                cancellationToken
            )
        ).OrThrowRpc(partitions, partition);
    }

    private async ValueTask<int?> EpochBeforeAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken)
    {
        FetchRequest previous = new(partition, new Offset(offset.Value - 1), 1, TimeSpan.Zero) { MayReadUncommitted = true };
        using FetchResult read = await partitions.FetchAsync(previous, cancellationToken);
        bool isCompacted = read.Slices is [var first, ..] && new RecordBatchHeader(first.Span).BaseOffset >= offset;
        return read is { IsOk: true, LastEpoch.Value: >= 0 } && !isCompacted ? read.LastEpoch.Value : null;
    }
}
