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
        if (partitionLog.DamagedAt.IsNone)
        {
            Log.PendingDamaged(log, damage, Partition);
            partitionLog.NoteDamage(partitionLog.StartOffset);
        }
    }

    private void LetGoOfWritten()
    {
        if (!HasEnded)
        {
            fold.KeepPending();
        }
    }

    /// <summary>Maintains pending files one step at a time, yielding the thread in between. At most one step is scheduled.</summary>
    private sealed class FileTidying(PartitionLoop loop) : ITurn
    {
        private bool isAsked;

        public bool TryAsk() => !Interlocked.Exchange(ref isAsked, true);

        public void RunTurn()
        {
            bool isToGoOn = false;
            try
            {
                if (loop.fold.Files.WriteTaken())
                {
                    loop.door.Post(loop.LetGoOfWritten);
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
                loop.door.Post(() =>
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
                Volatile.Write(ref isAsked, false);
            }
        }
    }
}
