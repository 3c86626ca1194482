using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus.Storage;

/// <summary>The state recovered at startup.</summary>
/// <param name="Boot">The boot counter of this startup.</param>
internal sealed record RecoveredRaft(RaftDisk Disk, RaftStart Start, ReplicatedState State, long Boot)
{
    /// <summary>The log that <see cref="DivergedSnapshots"/> has deleted, if any.</summary>
    public RaftStart? Discarded { get; init; }
}

/// <summary>
/// Recovers a member from its directory and completes operations that a crash interrupted. Startup fails with an explanation on corruption,
/// a gap in the log, a newer file format or another cluster's directory.
/// </summary>
internal sealed class RaftRecovery
{
    private const int ReadBytes = 1 << 20;

    private readonly ILogDirectory directory;
    private readonly Genesis genesis;
    private readonly RaftOptions options;
    private readonly MemberId self;
    private readonly UnixMillis now;
    private readonly ILogger logger;

    private RaftRecovery(ILogDirectory directory, Genesis genesis, RaftOptions options, MemberId self, UnixMillis now, ILogger logger)
    {
        this.directory = directory;
        this.genesis = genesis;
        this.options = options;
        this.self = self;
        this.now = now;
        this.logger = logger;
    }

    private uint Cluster => ClusterOf(genesis);

    /// <summary>Returns the value that ties a hard state file to its cluster.</summary>
    public static uint ClusterOf(Genesis genesis) => Crc32C.Compute(System.Text.Encoding.ASCII.GetBytes(genesis.ClusterId));

    /// <exception cref="MetadataLogUnusableException">The stored metadata is unusable.</exception>
    /// <exception cref="NewerFormatException">A file has a newer format version. Nothing was changed.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RecoveredRaft Open(
        ILogDirectory directory,
        Genesis genesis,
        RaftOptions options,
        MemberId self,
        UnixMillis now,
        ILogger logger
    )
    {
        options.Check();
        Invariant.Check(genesis.Validate() is null, "a genesis is validated before a member starts under it");
        return new RaftRecovery(directory, genesis, options, self, now, logger).Run();
    }

    private RecoveredRaft Run()
    {
        LegacyFormatGuard.ThrowIfLegacyFormat(directory);
        Sweep();
        LegacyFormatGuard.WriteGuardFile(directory);
        bool isEmpty = SnapshotFiles.Find(directory).Count == 0 && LogGenerations.Find(directory).Count == 0;
        HardStateFile? hardState = HardStateFile.TryOpen(directory, out StoredHardState stored);
        PartitionLog? log = null;
        try
        {
            if (hardState is not null && stored.Cluster != Cluster)
            {
                throw Unusable(
                    $"it belongs to a cluster other than {genesis.ClusterId}; start this node with its own directory or an empty one, "
                        + "or run `goqueue cluster recover` again if it was interrupted"
                );
            }

            if (hardState is null && isEmpty)
            {
                // Create the hard state first, so that a missing file later means that it was lost.
                stored = new StoredHardState(default, 0, 0, Cluster, IsVoteLost: false);
                hardState = HardStateFile.Create(directory, stored);
            }

            RaftSnapshot? snapshot = LoadSnapshot();
            ReplicatedState state = RestoreState(snapshot);
            log = OpenLog(snapshot);
            List<RaftEntry> entries = ReadEntries(log, snapshot?.Index ?? 0);
            long lastTerm = entries.Count > 0 ? entries[^1].Term : snapshot?.Term ?? 0;
            RaftConfiguration configuration = snapshot?.Configuration ?? RaftConfiguration.Of(genesis);
            if (hardState is null || stored.State.Term < lastTerm)
            {
                hardState?.Dispose();
                stored = WithoutVote(stored.Boot, lastTerm, NewestConfiguration(configuration, entries));
                hardState = HardStateFile.Create(directory, stored);
            }

            long boot = Math.Max(Math.Max(stored.Boot, state.LastBootOf(self.Incarnation)), LastBootIn(entries)) + 1;

            // An older copy of the disk would repeat a number that a later process has used. A clock that went back still differs.
            boot = now.Value >= boot ? now.Value : boot + (now.Value & ushort.MaxValue);
            RaftDisk disk = new(directory, self.Incarnation, options, hardState, stored, log);
            disk.BeginBoot(boot, stored.State, stored.Commit);
            RaftStart start = new()
            {
                Self = self,
                HardState = stored.State,
                Snapshot = snapshot,
                Configuration = configuration,
                Entries = entries,
                BaseTerm = snapshot?.Term ?? 0,
                Commit = stored.Commit,
                MayVote = !stored.IsVoteLost,
            };
            return new RecoveredRaft(disk, start, state, boot);
        }
        catch
        {
            log?.Dispose();
            hardState?.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Builds the hard state for a member whose past votes are unknown. A sole voter never voted for another member and continues normally.
    /// Any other member follows but never votes again.
    /// </summary>
    private StoredHardState WithoutVote(long boot, long term, RaftConfiguration configuration)
    {
        bool isLost = !configuration.IsSoleVoter(self);
        if (isLost)
        {
            Log.VoteStateLost(logger, directory.Path);
        }

        return new StoredHardState(new HardState(term, null), 0, boot, Cluster, isLost);
    }

    /// <summary>Removes files that were being written or deleted when the node stopped.</summary>
    private void Sweep()
    {
        foreach (LogDirectoryEntry entry in directory.List())
        {
            if (!entry.IsDirectory && entry.Name.EndsWith(".tmp", StringComparison.Ordinal))
            {
                directory.Delete(entry.Name);
            }
        }

        PartitionLog.SweepDeleted(directory);
    }

    private RaftSnapshot? LoadSnapshot()
    {
        List<string> damaged = [];
        RaftSnapshot? snapshot = SnapshotFiles.LoadNewest(directory, damaged);
        foreach (string name in damaged)
        {
            Log.SnapshotDamaged(logger, name, directory.Path);
        }

        return snapshot;
    }

    private ReplicatedState RestoreState(RaftSnapshot? snapshot)
    {
        if (snapshot is null)
        {
            return new ReplicatedState();
        }

        return ReplicatedState.ReadSnapshot(snapshot.State.Span, snapshot.Index).TryGet(out ReplicatedState? state, out Error error)
            ? state
            : throw Unusable(error.Detail);
    }

    /// <summary>
    /// Opens the current log if it continues from the snapshot; otherwise creates a new log after the snapshot (see
    /// <see cref="RaftDisk.Install"/>).
    /// </summary>
    private PartitionLog OpenLog(RaftSnapshot? snapshot)
    {
        List<long> generations = LogGenerations.Find(directory);
        long behind = generations.Count > 0 ? generations[^1] : 0;
        PartitionLog log = LogGenerations.Open(directory, self.Incarnation, options.Log, behind, now);
        try
        {
            foreach (string path in log.DamagedFiles)
            {
                Log.FileDamaged(logger, path);
            }

            directory.Sync();
            for (int i = generations.Count - 2; i >= 0 && snapshot is not null && log.EndOffset == log.StartOffset; i--)
            {
                if (TryOpenOlder(generations[i], snapshot) is { } older)
                {
                    log.Dispose();
                    log = older;
                    behind = generations[i];
                }
            }

            CheckIntact(log);
            if (snapshot is null || ContinuesFrom(log, snapshot))
            {
                LogGenerations.DeleteOthers(directory, behind);
                return log;
            }

            log.Dispose();
            log = LogGenerations.Create(directory, self.Incarnation, options.Log, snapshot.Index, now);
            LogGenerations.DeleteOthers(directory, snapshot.Index);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Opens an older log if it extends beyond the snapshot. If all newer logs are empty, such a log was still in use:
    /// 1. A snapshot from the leader was saved, but the disk was too full to create the new log.
    /// 2. The member continued with the old log and acknowledged entries after the snapshot.
    /// 3. The member restarts and finds the new directory empty.
    /// If the old log really was abandoned, its entries after the snapshot are unchanged and safe to restore.
    /// </summary>
    private PartitionLog? TryOpenOlder(long behind, RaftSnapshot snapshot)
    {
        PartitionLog log = LogGenerations.Open(directory, self.Incarnation, options.Log, behind, now);
        try
        {
            if (log.EndOffset.Value > snapshot.Index)
            {
                CheckIntact(log);
                if (ContinuesFrom(log, snapshot))
                {
                    return log;
                }
            }
        }
        catch
        {
            log.Dispose();
            throw;
        }

        log.Dispose();
        return null;
    }

    private void CheckIntact(PartitionLog log)
    {
        if (log.Recovery.CorruptRanges is [CorruptRange damage, ..])
        {
            throw Damaged($"entries {damage.Start.Value + 1} to {damage.End.Value} are corrupt on disk");
        }
    }

    private bool ContinuesFrom(PartitionLog log, RaftSnapshot snapshot)
    {
        if (log.StartOffset.Value > snapshot.Index)
        {
            throw Damaged(
                $"the newest valid snapshot ends at entry {snapshot.Index}, but the log starts after entry {log.StartOffset.Value}: "
                    + "entries are missing"
            );
        }

        if (log.StartOffset.Value == snapshot.Index)
        {
            return true;
        }

        // The epoch list gives the term of every entry in the log.
        return log.EndOffset.Value >= snapshot.Index && log.Epochs.EpochAt(new Offset(snapshot.Index - 1)).Value == snapshot.Term;
    }

    private List<RaftEntry> ReadEntries(PartitionLog log, long above)
    {
        if (log.StartOffset.Value > above)
        {
            throw Damaged($"the log starts after entry {log.StartOffset.Value} and no valid snapshot covers the earlier entries");
        }

        List<RaftEntry> entries = [];
        Offset from = new(above);
        while (from < log.EndOffset)
        {
            LogRead read = log.Read(from, log.EndOffset, ReadBytes);
            if (read.Error is { } error)
            {
                throw Damaged(error.Detail);
            }

            Invariant.Check(read.NextOffset > from, "a read below the end moves on", from.Value + 1, read.NextOffset.Value);
            try
            {
                foreach (BufferSlice slice in read.Slices)
                {
                    ReadBatches(slice.Span, from, entries);
                }
            }
            finally
            {
                foreach (BufferSlice slice in read.Slices)
                {
                    slice.Buffer.Release();
                }
            }

            from = read.NextOffset;
        }

        return entries;
    }

    private void ReadBatches(ReadOnlySpan<byte> batches, Offset from, List<RaftEntry> entries)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            long term = new RecordBatchHeader(batch).LeaderEpoch.Value;
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
            if (error is { } refused)
            {
                throw Damaged(refused.Detail);
            }

            foreach (Record record in reader)
            {
                if (record.Offset < from)
                {
                    continue;
                }

                long index = record.Offset.Value + 1;
                if (EntryRecord.TryRead(record.Value, index, term, out RaftEntry entry))
                {
                    entries.Add(entry);
                    continue;
                }

                throw Unusable(
                    EntryRecord.IsNewer(record.Value)
                        ? $"entry {index} was written by a newer goqueue-server; start that version or a later one"
                        : $"entry {index} of term {term} is corrupt"
                );
            }
        }
    }

    private static RaftConfiguration NewestConfiguration(RaftConfiguration first, List<RaftEntry> entries)
    {
        int last = entries.FindLastIndex(entry => entry.Kind == RaftEntryKind.Configuration);
        return last < 0 ? first : RaftConfiguration.TryRead(entries[last].Payload.Span)!;
    }

    private long LastBootIn(List<RaftEntry> entries)
    {
        long last = 0;
        foreach (RaftEntry entry in entries)
        {
            if (
                entry.Kind == RaftEntryKind.Command
                && CommandEnvelope.TryReadHead(entry.Payload.Span) is { } head
                && head.Client == self.Incarnation
            )
            {
                last = Math.Max(last, head.Boot);
            }
        }

        return last;
    }

    private MetadataLogUnusableException Damaged(string reason) =>
        Unusable(
            $"{reason}; if the cluster has other voters, first start all of them and wait for a controller, then move this directory away "
                + "and start the node (see the runbook)"
        );

    private MetadataLogUnusableException Unusable(string reason) =>
        new($"the metadata log in {directory.Path} cannot be used: {reason}. Nothing was changed.");
}
