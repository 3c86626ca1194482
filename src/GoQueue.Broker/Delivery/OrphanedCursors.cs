using GoQueue.Broker.Controller;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery;

/// <summary>Removes the cursors of groups that were deleted while a partition had no leader, or while its topic was deleted.</summary>
internal sealed class OrphanedCursors(BrokerEnvironment environment, PartitionTable partitions, IMetadataLog metadata)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <summary>A declaration opens its cursors before it creates the group, so a cursor must be orphaned in two passes.</summary>
    private HashSet<(TopicPartition Partition, GroupId Group)> suspected = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Interval, environment.Sessions ?? environment.Time, cancellationToken);
                if (await environment.CatchUpAsync(cancellationToken) is null)
                {
                    await RemoveAsync(cancellationToken);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task RemoveAsync(CancellationToken cancellationToken)
    {
        HashSet<(TopicPartition, GroupId)> found = [];
        foreach (PartitionLoop loop in partitions.InOrder().Where(static loop => loop.LeadingEpoch != LeaderEpoch.None && loop.HasGroups))
        {
            Result<GroupId[]> groups = await loop.InspectAsync(static state => state.Cursors.All.Select(static one => one.Key).ToArray());
            foreach (GroupId group in (groups.IsOk ? groups.Value : []).Where(group => !metadata.Image.TryGetGroup(group, out _)).Order())
            {
                cancellationToken.ThrowIfCancellationRequested();
                found.Add((loop.Partition, group));
                if (suspected.Contains((loop.Partition, group)))
                {
                    // The next pass retries after a failure.
                    await loop.AppendStateAsync(CursorRecords.Closed(group, UnixMillis.From(environment.Time)), loop.LeadingEpoch);
                }
            }
        }

        suspected = found;
    }
}
