using GoQueue.Broker.Operations;
using GoQueue.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>A consumer's start position: an offset, a timestamp, or by default the log start.</summary>
internal readonly record struct StartPosition(long? Offset, long? TimeMillis, V1.Isolation Isolation)
{
    private const long End = -1;

    public bool MayReadUncommitted => Isolation == V1.Isolation.Uncommitted;

    /// <summary>Validates the position. Returns null if it is valid.</summary>
    /// <param name="lastEpoch">Epoch of the record before the offset, if the reader named one.</param>
    public Error? Validate(LeaderEpoch? lastEpoch) =>
        lastEpoch is { } epoch && (epoch.Value < 0 || Offset is null or End)
            ? new Error(ErrorCode.InvalidArgument, "last_epoch must be 0 or more and requires an offset of 0 or more")
        : !Enum.IsDefined(Isolation) ? new Error(ErrorCode.InvalidArgument, "isolation must be COMMITTED (1) or UNCOMMITTED (2)")
        : null;

    /// <summary>
    /// Returns an explicit offset without a range check, or asks the leader to resolve any other position. Codes: those of the broker.
    /// </summary>
    public async ValueTask<Result<Offset>> ResolveAsync(
        IPartitionRequests partitions,
        TopicPartition partition,
        CancellationToken cancellationToken
    )
    {
        if (Offset is { } offset && offset > End)
        {
            return new Offset(offset); // the fetch checks the range and detects log divergence
        }

        if (Offset is null && TimeMillis is null)
        {
            return await partitions.LogStartAsync(partition, cancellationToken);
        }

        if (!(await partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out Error error))
        {
            return error;
        }

        Core.Offset end = MayReadUncommitted ? range.HighWatermark : range.LastStable;
        if (Offset is { } special)
        {
            return special == End
                ? end
                : new Error(
                    ErrorCode.OffsetOutOfRange,
                    $"offset {special} is outside [{range.LogStart}, {range.HighWatermark}], the current range of partition "
                        + $"{partition.Partition}; use -1 for the end"
                );
        }

        Result<Offset> found = await partitions.OffsetForTimeAsync(partition, new UnixMillis(TimeMillis ?? 0), cancellationToken);
        return found.IsOk && found.Value.IsNone ? end : found;
    }
}
