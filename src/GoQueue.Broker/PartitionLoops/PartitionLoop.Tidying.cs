using System.Runtime.ExceptionServices;
using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Background writing, merging and deletion of pending files.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>
    /// Marks the replica as corrupt because of a pending file. It is rebuilt from the leader if other replicas have all data.
    /// </summary>
    public void PendingIsDamaged(DamagedPendingException damage)
    {
        if (partitionLog.FirstCorruptOffset.IsNone)
        {
            Log.PendingDamaged(log, damage, Partition);
            partitionLog.RecordCorruption(partitionLog.StartOffset);
        }
    }

    private void ReleaseWrittenSeals()
    {
        if (!HasEnded)
        {
            fold.KeepPending();
        }
    }

    /// <summary>Maintains pending files one step at a time, yielding the thread in between. At most one step is scheduled.</summary>
    private sealed class FileTidying(PartitionLoop loop) : ITurn
    {
        private bool isScheduled;

        public bool TryMarkScheduled() => !Interlocked.Exchange(ref isScheduled, true);

        public void RunTurn()
        {
            bool isToGoOn = false;
            try
            {
                if (loop.fold.Files.WriteTaken())
                {
                    loop.inbox.Post(loop.ReleaseWrittenSeals);
                }

                loop.fold.Files.Tidy();
                isToGoOn = loop.fold.Files.HasWork;
            }
            catch (DiskFullException full)
            {
                Log.DiskFull(loop.log, full, loop.Partition); // the files are unchanged; retried after the next snapshot
            }
            catch (DamagedPendingException damage)
            {
                loop.PendingIsDamaged(damage);
            }
            catch (Exception failure)
            {
                loop.inbox.Post(() =>
                {
                    if (!loop.HasEnded)
                    {
                        ExceptionDispatchInfo.Throw(failure);
                    }
                });
            }

            if (isToGoOn)
            {
                loop.readers.Schedule(this);
            }
            else
            {
                Volatile.Write(ref isScheduled, false);
            }
        }
    }
}
