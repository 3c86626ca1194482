using System.Runtime.ExceptionServices;
using GoQueue.Core.Scheduling;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// A partition's disk work that no publish waits for: sealing segments, snapshots, pending files and the spare segment.
/// </summary>
internal sealed class PartitionBackgroundWork(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    BrokerEnvironment environment
)
{
    private readonly SparePreparation sparePreparation = new(partitionLog);
    private readonly RollCompletion rollCompletion = new(loop, partitionLog, inbox);
    private readonly FileTidying tidying = new(loop, fold, inbox, environment);

    /// <summary>Schedules the work that is due.</summary>
    public void Schedule()
    {
        if (partitionLog.HasBackgroundWork && rollCompletion.TryMarkScheduled())
        {
            environment.Readers.Schedule(rollCompletion);
        }

        if (fold.Files.HasWork && tidying.TryMarkScheduled())
        {
            environment.Readers.Schedule(tidying);
        }

        if (partitionLog.WantsSpare)
        {
            environment.Readers.Schedule(sparePreparation);
        }
    }

    /// <summary>
    /// Finalizes a sealed segment and writes the state snapshot. A failure stops the partition in its next turn. At most one runs at a
    /// time; on a slow disk every group commit would otherwise schedule another.
    /// </summary>
    private sealed class RollCompletion(PartitionLoop loop, PartitionLog partitionLog, PartitionInbox inbox) : ITurn
    {
        private bool isScheduled;

        public bool TryMarkScheduled() => !Interlocked.Exchange(ref isScheduled, true);

        public void RunTurn()
        {
            try
            {
                partitionLog.FinishRoll();
            }
            catch (Exception failure)
            {
                inbox.Post(() =>
                {
                    if (!loop.HasEnded)
                    {
                        ExceptionDispatchInfo.Throw(failure);
                    }
                });
            }
            finally
            {
                Volatile.Write(ref isScheduled, false);
            }
        }
    }

    /// <summary>Zero-fills the next segment in the background so that the partition loop is not blocked.</summary>
    private sealed class SparePreparation(PartitionLog partitionLog) : ITurn
    {
        public void RunTurn() => partitionLog.PrepareSpare();
    }

    /// <summary>Maintains pending files one step at a time, yielding the thread in between. At most one step is scheduled.</summary>
    private sealed class FileTidying(PartitionLoop loop, PartitionFold fold, PartitionInbox inbox, BrokerEnvironment environment) : ITurn
    {
        private bool isScheduled;

        public bool TryMarkScheduled() => !Interlocked.Exchange(ref isScheduled, true);

        public void RunTurn()
        {
            bool isToGoOn = false;
            try
            {
                if (fold.Files.WriteTaken())
                {
                    inbox.Post(ReleaseWrittenSeals);
                }

                fold.Files.Tidy();
                isToGoOn = fold.Files.HasWork;
            }
            catch (DiskFullException full)
            {
                Log.DiskFull(environment.Logger, full, loop.Partition); // the files are unchanged; retried after the next snapshot
            }
            catch (DamagedPendingException damage)
            {
                loop.PendingIsDamaged(damage);
            }
            catch (Exception failure)
            {
                inbox.Post(() =>
                {
                    if (!loop.HasEnded)
                    {
                        ExceptionDispatchInfo.Throw(failure);
                    }
                });
            }

            if (isToGoOn)
            {
                environment.Readers.Schedule(this);
            }
            else
            {
                Volatile.Write(ref isScheduled, false);
            }
        }

        private void ReleaseWrittenSeals()
        {
            if (!loop.HasEnded)
            {
                fold.KeepPending();
            }
        }
    }
}
