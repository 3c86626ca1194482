using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus;

/// <summary>Keeps an older copy of one disk from deciding an election (docs/adr/0070).</summary>
/// <remarks>
/// Raft assumes that a disk keeps what it has flushed. An older copy and a lagging voter would form a majority that lacks committed
/// entries, even if the lagging voter has never stopped. A restarted voter therefore does not campaign, and votes only for a log that is
/// known to be complete, until one of these holds:
/// 1. It has known a leader since it started.
/// 2. Enough voters have responded that two of them stored each committed entry, and none has a more recent log.
/// 3. A majority has waited for <see cref="RaftOptions.RestartWait"/>. The quorum is then unconfirmed until the other voters return.
///    Its next election skips terms, because the older copy may have forgotten a vote for an absent voter.
///    A voter whose log is missing neither counts nor stops waiting, because its disk is known to have lost data.
/// </remarks>
/// <param name="facts">Returns the loop's latest view. Thread-safe.</param>
/// <param name="opened">Called once, on any thread, when the gate opens.</param>
internal sealed class RestartGate(RaftStart start, RaftOptions options, RaftEnvironment environment, Func<StatusFacts> facts, Action opened)
{
    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(1);

    /// <summary>A voter with a complete log that has not become the leader within this time is reported like an absent one.</summary>
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(5);

    /// <summary>The time that an absent voter gets to open its log after its first query. It is granted once, for a crash loop.</summary>
    private static readonly TimeSpan OpeningTime = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for the election of a controller, which may end after the last voter has returned.</summary>
    private static readonly TimeSpan RecentTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<NodeId, long> firstQueries = []; // guarded by gate
    private readonly bool mayVote = start.MayVote;
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private volatile bool isClosed =
        environment.Peers is not null
        && options.RestartWait > TimeSpan.Zero
        && (environment.IsRestart || start.Entries.Count > 0 || start.Snapshot is not null);
    private volatile bool isEstablished;
    private volatile VoterWait? wait;
    private volatile bool wasAbsent = environment.QuorumAtStart.HasStartedWithout(start.LastEntry.Term);
    private volatile NodeId[] complete = []; // the voters whose logs have every committed entry
    private volatile NodeId[] missing = []; // the voters without which the quorum has started; written under the gate
    private long firstUnusedTerm; // written under the gate
    private long? unconfirmedAt; // guarded by gate
    private Task running = Task.CompletedTask;
    private Task confirming = Task.CompletedTask; // guarded by gate

    public bool IsClosed => isClosed;

    /// <inheritdoc cref="QuorumStatus.VoterWait"/>
    public VoterWait? Wait => isClosed && !isEstablished ? wait : null;

    /// <inheritdoc cref="QuorumStatus.IsUnconfirmed"/>
    public bool IsUnconfirmed => missing.Length > 0;

    /// <inheritdoc cref="QuorumStatus.MustSkipEpochs"/>
    public bool MustSkipEpochs
    {
        get
        {
            lock (gate)
            {
                return IsUnconfirmed || (unconfirmedAt is { } at && environment.Time.GetElapsedTime(at) < RecentTime);
            }
        }
    }

    /// <summary>
    /// The lowest term in which no absent voter can have led. Two leaders of one term would write different entries that Raft's log
    /// matching considers equal. Thread-safe.
    /// </summary>
    public long FirstUnusedTerm => Volatile.Read(ref firstUnusedTerm);

    /// <summary>Whether the quorum has started without this voter. That can also happen after the voter's query at its start.</summary>
    public bool WasAbsent => wasAbsent;

    private VoterState Own => new(facts().LastEntry, mayVote, IsUnconfirmed) { Gaps = facts().Gaps };

    /// <summary>Returns the voters with the most recent log. Returns none if too few have responded to prove that it is complete.</summary>
    public static NodeId[] FindComplete(IReadOnlyDictionary<NodeId, VoterState> responses, int voters)
    {
        int majority = (voters / 2) + 1;
        VoterState[] counted = [.. responses.Values.Where(static state => state.MayVote)];
        return responses.Count >= Math.Min(voters, voters - majority + 2)
            ? [.. responses.Keys.Where(node => counted.All(other => other.LastEntry.CompareTo(responses[node].LastEntry) <= 0))]
            : [];
    }

    /// <summary>Thread-safe.</summary>
    public bool MayVoteFor(NodeId candidate) => !isClosed || isEstablished || complete.Contains(candidate);

    public void Start()
    {
        if (environment.Peers is { } peers)
        {
            peers.OnCall(PeerMessageKind.QuorumRestart, (call, _) =>
                new(Respond(peers, new MemberId(call.From, call.Incarnation), call.Payload.Span))
            );
            running = RunAsync(peers);
            environment.Tasks.Observe(running, "waiting for voters");
        }
    }

    /// <summary>Called by the loop whenever it knows a leader.</summary>
    public void LeaderIsKnown() => isEstablished = true;

    public async Task StopAsync()
    {
        stopping.Cancel();
        await running;
        Task last;
        lock (gate)
        {
            last = confirming;
        }

        await last;
    }

    private PeerReply Respond(IPeerTransport peers, MemberId from, ReadOnlySpan<byte> request)
    {
        // A removed node still has the former voters in its log, and would report some of them as absent.
        if (isEstablished && !facts().Configuration!.IsMember(from))
        {
            return new PeerReply(Own.Encode());
        }

        lock (gate)
        {
            firstQueries.TryAdd(from.Node, environment.Time.GetTimestamp());
        }

        NodeId[] absent = RestartQuery.ReadAbsent(request);
        if (absent.Contains(environment.Node))
        {
            wasAbsent = true;
        }
        else
        {
            AwaitReturn(peers, absent);
        }

        return new PeerReply(Own.Encode());
    }

    private async Task RunAsync(IPeerTransport peers)
    {
        if (!isClosed)
        {
            return;
        }

        try
        {
            for (bool isAnnounced = false; !isAnnounced; )
            {
                NodeId[] absent = await WaitAsync(peers);
                isAnnounced = absent.Length == 0 || await AnnounceAsync(peers, absent);
            }

            isClosed = false;
            opened();
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Closing.
        }
    }

    /// <summary>
    /// Reports an unconfirmed start to the running voters, and returns whether all have received it. A voter that has not restarted may
    /// become the controller, and must know that its metadata is unconfirmed.
    /// </summary>
    private async Task<bool> AnnounceAsync(IPeerTransport peers, NodeId[] absent)
    {
        AwaitReturn(peers, absent);
        NodeId[] present = [.. OtherVoters().Except(absent)];
        Dictionary<NodeId, VoterState> informed = await AskAsync(peers, present, absent);
        return informed.Count == present.Length;
    }

    /// <summary>Marks the quorum as unconfirmed until the voters respond.</summary>
    private void AwaitReturn(IPeerTransport peers, NodeId[] absent)
    {
        lock (gate)
        {
            bool wasUnconfirmed = IsUnconfirmed;
            missing = [.. missing.Union(absent).Where(node => node != environment.Node)];
            if (!wasUnconfirmed && IsUnconfirmed && !stopping.IsCancellationRequested)
            {
                unconfirmedAt = environment.Time.GetTimestamp();
                Volatile.Write(ref firstUnusedTerm, facts().Term + TermGap.Size);
                confirming = ConfirmAsync(peers);
                environment.Tasks.Observe(confirming, "confirming the metadata log");
            }
        }
    }

    /// <summary>Tells the missing voters that the quorum has started without them, until they respond.</summary>
    private async Task ConfirmAsync(IPeerTransport peers)
    {
        try
        {
            for (bool isWaiting = true; isWaiting; )
            {
                await Task.Delay(ConfirmationInterval, environment.Time, stopping.Token);
                Dictionary<NodeId, VoterState> returned = await AskAsync(peers, missing, missing);
                NodeId[] voters = OtherVoters();
                lock (gate)
                {
                    missing = [.. missing.Intersect(voters).Except(returned.Keys)];
                    isWaiting = IsUnconfirmed;
                }
            }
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
        bool hasLoggedEmptied = false;
        HashSet<NodeId> reached = [];
        while (true)
        {
            NodeId[] others = OtherVoters();
            Dictionary<NodeId, VoterState> states = await AskAsync(peers, others, []);
            if (states.Any(one => one.Value.IsUnconfirmed && !reached.Contains(one.Key)))
            {
                wasAbsent = true;
            }

            reached.UnionWith(states.Keys);
            NodeId[] absent = [.. others.Where(node => !states.ContainsKey(node))];
            bool isVoter = facts().Configuration!.Voters.Any(voter => voter.Node == environment.Node);
            states.Add(environment.Node, Own);
            if (FindComplete(states, others.Length + 1) is { Length: > 0 } found)
            {
                // A voter with a complete log gets the whole wait to win an election.
                majoritySince = complete.Length == 0 ? environment.Time.GetTimestamp() : majoritySince;
                complete = found;
            }

            if (!isVoter || isEstablished || complete.Contains(environment.Node) || states.ContainsValue(VoterState.OfEarlierRelease))
            {
                return states.Values.Any(static state => state.IsUnconfirmed) ? absent : [];
            }

            int majority = ((others.Length + 1) / 2) + 1;
            NodeId[] emptied = FindEmptied(states);
            bool hasMajority = states.Count - emptied.Length >= majority && !emptied.Contains(environment.Node);
            if (!hasMajority)
            {
                majoritySince = environment.Time.GetTimestamp();
                if (!hasLoggedEmptied && states.Count >= majority && absent.Length > 0)
                {
                    hasLoggedEmptied = true;
                    Log.VoterLogMissing(environment.Logger, string.Join(", ", emptied), string.Join(", ", absent));
                }
            }

            TimeSpan waited = environment.Time.GetElapsedTime(majoritySince);

            // A voter with the most recent log that fails to become the leader must also report what it truncates.
            NodeId[] omitted = absent.Length > 0 ? absent : complete;
            bool isWaiting = hasMajority && (absent.Length > 0 || (omitted.Length > 0 && waited >= ElectionTime));
            wait = isWaiting ? new VoterWait(NodeList.From(omitted.Distinct()), options.RestartWait - waited) : null;
            if (waited >= options.RestartWait && !absent.Any(IsOpeningLog))
            {
                Log.StartingUnconfirmed(environment.Logger, string.Join(", ", omitted));
                return omitted;
            }

            if (!hasLogged && absent.Length > 0 && waited >= ConfirmationInterval)
            {
                hasLogged = true;
                Log.WaitingForVoters(environment.Logger, (long)options.RestartWait.TotalSeconds, string.Join(", ", absent));
            }

            await Task.Delay(options.HeartbeatInterval, environment.Time, stopping.Token);
        }
    }

    /// <summary>Returns the voters that have no entry, unless no voter has one.</summary>
    private static NodeId[] FindEmptied(Dictionary<NodeId, VoterState> states) =>
        states.Values.Any(static state => state.LastEntry.Index > 0)
            ? [.. states.Keys.Where(node => states[node].LastEntry.Index == 0).Order()]
            : [];

    private bool IsOpeningLog(NodeId voter)
    {
        lock (gate)
        {
            return firstQueries.TryGetValue(voter, out long at)
                && environment.Time.GetElapsedTime(at) is var elapsed
                && elapsed < OpeningTime
                && elapsed < options.RestartWait;
        }
    }

    private NodeId[] OtherVoters() =>
        [.. facts().Configuration!.Voters.Select(static voter => voter.Node).Where(node => node != environment.Node)];

    private async Task<Dictionary<NodeId, VoterState>> AskAsync(IPeerTransport peers, NodeId[] nodes, NodeId[] absent)
    {
        Task<VoterState?>[] calls = [.. nodes.Select(node => RestartQuery.AskAsync(peers, node, absent, stopping.Token))];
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
}
