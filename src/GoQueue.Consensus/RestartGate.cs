using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Consensus;

/// <summary>Keeps a restarted voter from campaigning until an older copy of one disk cannot decide the election (docs/adr/0070).</summary>
/// <remarks>
/// Raft assumes that a disk keeps what it has flushed. After a stop of all nodes, an older copy and a lagging voter would form a majority
/// that lacks committed entries. The gate opens when one of these holds:
/// 1. This node or another voter has known a leader since it started.
/// 2. Enough voters have responded that two of them stored each committed entry, and none has a more recent log.
/// 3. A majority has waited for <see cref="RaftOptions.RestartWait"/>. The quorum is then unconfirmed until the other voters return.
/// </remarks>
/// <param name="facts">Returns the loop's latest view. Thread-safe.</param>
/// <param name="opened">Called once, on any thread, when the gate opens.</param>
internal sealed class RestartGate(RaftStart start, RaftOptions options, RaftEnvironment environment, Func<StatusFacts> facts, Action opened)
{
    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(1);

    private readonly bool mayVote = start.MayVote;
    private readonly CancellationTokenSource stopping = new();
    private volatile bool isClosed =
        environment.Peers is not null && options.RestartWait > TimeSpan.Zero && (start.Entries.Count > 0 || start.Snapshot is not null);
    private volatile bool isEstablished;
    private volatile bool isUnconfirmed;
    private Task running = Task.CompletedTask;
    private Task reporting = Task.CompletedTask;

    public bool IsClosed => isClosed;

    /// <inheritdoc cref="Metadata.Quorum.QuorumStatus.IsUnconfirmed"/>
    public bool IsUnconfirmed => isUnconfirmed;

    private VoterState Own => new(facts().LastEntry, mayVote, isEstablished, isUnconfirmed);

    /// <summary>Returns true if this voter may campaign without waiting.</summary>
    /// <param name="others">The responses of the other voters.</param>
    public static bool MayOpen(VoterState own, IReadOnlyCollection<VoterState> others, int voters)
    {
        int majority = (voters / 2) + 1;
        bool areEnough = others.Count + 1 >= Math.Min(voters, voters - majority + 2);
        return own.IsEstablished
            || others.Any(static other => other.IsEstablished)
            || (areEnough && others.All(other => !other.MayVote || other.LastEntry.CompareTo(own.LastEntry) <= 0));
    }

    public void Start()
    {
        if (environment.Peers is { } peers)
        {
            peers.OnCall(PeerMessageKind.QuorumRestart, (_, _) => new(new PeerReply(Own.Encode())));
            running = RunAsync(peers);
        }
    }

    /// <summary>Called by the loop whenever it knows a leader.</summary>
    public void LeaderIsKnown() => isEstablished = true;

    /// <summary>Logs the truncation of entries that may have been committed, and records it as a cluster event. Called by the loop.</summary>
    public void ReportLoss(IMetadataLog metadata, OffsetRange entries)
    {
        Log.EntriesLost(environment.Logger, entries.First.Value, entries.End.Value - 1);
        reporting = RecordAsync(reporting, metadata, new RecordLossCommand(default, environment.Node, entries));
    }

    public async Task StopAsync()
    {
        stopping.Cancel();
        await running;
        await reporting;
    }

    private async Task RunAsync(IPeerTransport peers)
    {
        try
        {
            NodeId[] absent = isClosed ? await WaitAsync(peers) : [];
            isUnconfirmed = absent.Length > 0;
            if (isClosed)
            {
                isClosed = false;
                opened();
            }

            // A voter that responds has opened its log, so it has already asked whether it missed an unconfirmed start.
            while (absent.Length > 0)
            {
                await Task.Delay(ConfirmationInterval, environment.Time, stopping.Token);
                Dictionary<NodeId, VoterState> returned = await AskAsync(peers, absent);
                absent = [.. absent.Intersect(OtherVoters()).Where(node => !returned.ContainsKey(node))];
            }

            isUnconfirmed = false;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Closing.
        }
    }

    /// <summary>Waits until the gate may open. Returns the voters that are absent if the wait timed out.</summary>
    private async Task<NodeId[]> WaitAsync(IPeerTransport peers)
    {
        long majoritySince = environment.Time.GetTimestamp();
        bool hasLogged = false;
        while (true)
        {
            NodeId[] others = OtherVoters();
            Dictionary<NodeId, VoterState> states = await AskAsync(peers, others);
            NodeId[] absent = [.. others.Where(node => !states.ContainsKey(node))];
            bool isVoter = facts().Configuration!.Voters.Any(voter => voter.Node == environment.Node);
            if (!isVoter || MayOpen(Own, states.Values, others.Length + 1))
            {
                return states.Values.Any(static state => state.IsUnconfirmed) ? absent : [];
            }

            if (states.Count + 1 <= (others.Length + 1) / 2)
            {
                majoritySince = environment.Time.GetTimestamp();
            }

            TimeSpan waited = environment.Time.GetElapsedTime(majoritySince);
            if (waited >= options.RestartWait)
            {
                Log.StartingUnconfirmed(environment.Logger, absent.Length > 0 ? string.Join(", ", absent) : "its most recent log");
                return absent;
            }

            if (!hasLogged && absent.Length > 0 && waited >= ConfirmationInterval)
            {
                hasLogged = true;
                Log.WaitingForVoters(environment.Logger, (long)options.RestartWait.TotalSeconds, string.Join(", ", absent));
            }

            await Task.Delay(options.HeartbeatInterval, environment.Time, stopping.Token);
        }
    }

    private NodeId[] OtherVoters() =>
        [.. facts().Configuration!.Voters.Select(static voter => voter.Node).Where(node => node != environment.Node)];

    private async Task<Dictionary<NodeId, VoterState>> AskAsync(IPeerTransport peers, NodeId[] nodes)
    {
        Task<VoterState?>[] calls = [.. nodes.Select(node => RestartQuery.AskAsync(peers, node, stopping.Token))];
        await TaskWaiting.AllAsync(calls);
        Dictionary<NodeId, VoterState> states = [];
        for (int i = 0; i < nodes.Length; i++)
        {
            if (await calls[i] is { } state)
            {
                states.Add(nodes[i], state);
            }
        }

        return states;
    }

    private async Task RecordAsync(Task earlier, IMetadataLog metadata, RecordLossCommand loss)
    {
        await earlier;
        try
        {
            Result<MetadataOutcome> outcome;
            do
            {
                await Task.Delay(ConfirmationInterval, environment.Time, stopping.Token);
                outcome = await metadata.ProposeAsync(loss, stopping.Token);
            } while (!outcome.IsOk);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Closing. The log line remains.
        }
    }
}
