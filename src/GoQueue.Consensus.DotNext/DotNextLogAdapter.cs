using System.Runtime.CompilerServices;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Adapts the log for DotNext. Every call goes to <see cref="DotNextCore"/>, which tracks what is written and what is durable. The base
/// class is needed only because <see cref="IPersistentState"/> has a setter that only DotNext can implement. Its constructor would create
/// directories and tasks for an unused log, so it never runs. A test verifies that no other interface member reaches the base class.
/// </summary>
internal sealed class DotNextLogAdapter : WriteAheadLog, IPersistentState
{
    private DotNextCore core = null!;

    private DotNextLogAdapter()
        : base(null!, null!) { }

    /// <summary>Called before this member stores a vote, for itself or for another candidate.</summary>
    public Action? OnVote { get; set; }

    /// <summary>Called when this member has stored a higher term of another member, before it votes in that term.</summary>
    public Action? OnHigherTerm { get; set; }

    public static DotNextLogAdapter For(DotNextCore core)
    {
        DotNextLogAdapter adapter = (DotNextLogAdapter)RuntimeHelpers.GetUninitializedObject(typeof(DotNextLogAdapter));
        GC.SuppressFinalize(adapter);
        adapter.core = core;
        return adapter;
    }

    long IPersistentState.Term => core.DurableTerm;

    int IPersistentState.Version => 0;

    bool IAuditTrail.IsLogEntryLengthAlwaysPresented => true;

    long IAuditTrail.LastCommittedEntryIndex => core.Commit;

    long IAuditTrail.LastEntryIndex => core.Written;

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => core.IsVotedFor(id);

    ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token)
    {
        OnVote?.Invoke();
        return new(core.BeginCandidacyAsync());
    }

    async ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token)
    {
        bool isHigher = term > core.DurableTerm;
        await core.RaiseTermAsync(term);
        if (isHigher)
        {
            OnHigherTerm?.Invoke();
        }
    }

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token)
    {
        OnVote?.Invoke();
        return new(core.VoteForAsync(member));
    }

    Task IAuditTrail.InitializeAsync(CancellationToken token) => Task.CompletedTask;

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        if (endIndex > core.Commit)
        {
            core.ReportLeaderCommit(endIndex);
        }

        return new ValueTask<long>(0L);
    }

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => new(core.WaitForCommitAsync(core.Commit + 1, token));

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => new(core.WaitForCommitAsync(index, token));

    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader,
        long startIndex,
        long endIndex,
        CancellationToken token
    ) => core.ReadAsync(reader, startIndex, endIndex, token);

    ValueTask<TResult> IAuditTrail.ReadAsync<TResult>(
        ILogEntryConsumer<ILogEntry, TResult> reader,
        long startIndex,
        long endIndex,
        CancellationToken token
    ) => core.ReadAsync(reader, startIndex, endIndex, token);

    /// <summary>Appends the no-op entry that starts this node's term as leader.</summary>
    ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token) =>
        new(core.BeginTermAsync(entry.Term, token));

    /// <summary>Appends entries from the leader. DotNext responds to the leader when this completes.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries,
        long startIndex,
        bool skipCommitted,
        CancellationToken token
    )
    {
        List<LogItem> batch = [];
        while (await entries.MoveNextAsync())
        {
            TEntry entry = entries.Current; // Read every entry: DotNext checks for the leader's term in this getter.
            batch.Add(
                new LogItem(entry.Term, (RaftEntryKind)(entry.CommandId ?? (int)RaftEntryKind.NoOp), await BytesOfAsync(entry, token))
            );
        }

        await core.StoreAsync(batch, startIndex);
    }

    /// <summary>Handles the leader's snapshot notification, which carries no snapshot data.</summary>
    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token)
    {
        if (!entry.IsSnapshot)
        {
            throw new NotSupportedException("single entries come in batches");
        }

        core.RequireSnapshot();
        return ValueTask.CompletedTask;
    }

    private static async ValueTask<ReadOnlyMemory<byte>> BytesOfAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry =>
        entry.TryGetMemory(out ReadOnlyMemory<byte> memory) ? memory.ToArray() : await entry.ToByteArrayAsync(null, token);
}
