using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>Detects offset commits that would change nothing, so that an idle consumer with auto-commit does not grow the log.</summary>
internal sealed class UnchangedCommits
{
    /// <summary>A hint that spares advancing commits a turn of the partition loop.</summary>
    private long previous = long.MaxValue;

    /// <summary>Returns true if the replicated state of the current leader already includes the commit.</summary>
    public async ValueTask<bool> IsStoredAsync(ILeaderPartition partition, LeaderEpoch leadership, PositionOperation commit)
    {
        if (commit.Next.Value > Interlocked.Exchange(ref previous, commit.Next.Value))
        {
            return false;
        }

        Result<bool> isIncluded = await partition.InspectAsync(state =>
            state.Cursors.TryGet(commit.Group, out GroupCursor? cursor) && cursor.Epoch == commit.Epoch && cursor.Start >= commit.Next
        );
        return isIncluded is { IsOk: true, Value: true } && await partition.ConfirmStateAsync(leadership) is { Code: ErrorCode.None };
    }
}
