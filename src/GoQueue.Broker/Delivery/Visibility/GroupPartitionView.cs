using System.Collections.Immutable;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Broker.Delivery.Visibility;

/// <summary>A partition as one group reads it, at the isolation level in the group's current settings.</summary>
internal sealed class GroupPartitionView(ILeaderPartition partition, GroupId group, DeliveryServices services) : ILeaderPartition
{
    public TopicPartition Partition => partition.Partition;

    public TopicSettings Topic => partition.Topic;

    public LeaderEpoch LeadingEpoch => partition.LeadingEpoch;

    public Offset HighWatermark => partition.HighWatermark;

    public Offset StableEnd => ReadsUncommitted ? partition.HighWatermark : partition.StableEnd;

    public Offset LogStart => partition.LogStart;

    public Offset LogEnd => partition.LogEnd;

    public LanePart Lanes => partition.Lanes;

    public LeasedBatches Leased => partition.Leased;

    public TieredFetches Tiered => partition.Tiered;

    public ImmutableSortedDictionary<GroupId, GroupCursor> PurgingCursors => partition.PurgingCursors;

    private bool ReadsUncommitted => services.SettingsOf(group).ReadUncommitted;

    public Task<Result<T>> InspectAsync<T>(Func<PartitionState, T> look) => partition.InspectAsync(look);

    public ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn) =>
        partition.AppendStateAsync(batch, decidedIn);

    public Task<bool> ProveLeadershipAsync(LeaderEpoch epoch) => partition.ProveLeadershipAsync(epoch);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken) =>
        partition.OffsetsAsync(cancellationToken);

    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        FetchResult read = await partition.FetchAsync(
            ReadsUncommitted ? request with { MayReadUncommitted = true } : request,
            cancellationToken
        );
        return read.Slices.Count > 0 && PurgingCursors.TryGetValue(group, out GroupCursor? cursor)
            ? PurgedBatches.Hide(read, cursor, StableEnd)
            : read;
    }

    public ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        partition.WaitForCommitAsync(position, timeout, cancellationToken);

    public ValueTask WaitForMessagesAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        ReadsUncommitted
            ? partition.WaitForCommitAsync(position, timeout, cancellationToken)
            : partition.WaitForMessagesAsync(position, timeout, cancellationToken);
}
