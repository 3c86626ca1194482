using GoQueue.Consensus.Core;
using GoQueue.Consensus.Encoding;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Core.Peers;
using static GoQueue.Consensus.LeaderCalls;

namespace GoQueue.Consensus;

/// <content>
/// Proposals. The leader appends them; other nodes forward them. A proposal keeps its sequence number and is resent to the current leader
/// until it is applied on this node. The state machine applies it only once.
/// </content>
public sealed partial class RaftMetadataLog
{
    private const int MaxForwards = 8;
    private const int MaxForwardCommands = 4096;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<long, Proposal> pending = [];
    private readonly List<Proposal> group = [];
    private readonly List<(long FirstIndex, long LastIndex, TaskCompletionSource<Result<long>> Answer)> taken = [];
    private Queue<Proposal> waiting = new();
    private (long Term, MemberId? Leader, RaftRole Role) followed = (-1, null, RaftRole.Follower);
    private TimeSpan retryProposalsAt;
    private int forwards;
    private RaftConfiguration? announced;

    /// <summary>After a leader change, requeues the proposals that were sent to the previous leader.</summary>
    private void FollowLeadership()
    {
        if (!ReferenceEquals(announced, core.Configuration))
        {
            announced = core.Configuration;
            Log.MembersChanged(environment.Logger, announced.ToString());
        }

        (long Term, MemberId? Leader, RaftRole Role) current = (core.Term, core.Leader, core.Role);
        if (current == followed)
        {
            return;
        }

        bool isOther = current.Term != followed.Term || current.Leader != followed.Leader;
        if (current.Role == RaftRole.Candidate && followed.Role != RaftRole.Candidate)
        {
            metrics?.ElectionStarted();
        }

        followed = current;
        if (!isOther)
        {
            return;
        }

        Log.RoleChanged(environment.Logger, core.Role.ToString(), core.Term, core.Leader?.Node.Value ?? "unknown", core.Commit);
        retryProposalsAt = TimeSpan.Zero;
        retryReadsAt = TimeSpan.Zero;
        foreach (Proposal proposal in pending.Values)
        {
            proposal.IsInFlight = false;
            proposal.Index = 0;
        }

        waiting = new Queue<Proposal>(pending.Values);
    }

    /// <summary>Appends or forwards queued proposals. Returns false if more can be processed immediately.</summary>
    private bool MoveProposals()
    {
        if (waiting.Count == 0)
        {
            return true;
        }

        if (core.ProposalError is null)
        {
            ProposeHere();
            return waiting.Count == 0;
        }

        if (
            core.Leader is { } leader
            && leader != self
            && environment.Peers is { } peers
            && turnTime >= retryProposalsAt
            && forwards < MaxForwards
        )
        {
            TakeGroup(MaxForwardCommands);
            if (group.Count == 0)
            {
                return true;
            }

            forwards++;
            SharedBuffer payload = PeerCalls.WriteProposals(WrapGroup());
            List<(Proposal, int)> batch = [.. group.Select(proposal => (proposal, proposal.Attempts))];
            environment.Tasks.Observe(ForwardAsync(peers, leader.Node, payload, batch), "forwarding proposals");
            return waiting.Count == 0 || forwards >= MaxForwards;
        }

        return true;
    }

    private void ProposeHere()
    {
        TakeGroup(int.MaxValue);
        if (group.Count == 0)
        {
            return;
        }

        long index = core.Log.LastIndex;
        foreach (Proposal proposal in group)
        {
            proposal.Index = ++index;
        }

        Step(new RaftInput.Propose(WrapGroup()));
    }

    /// <summary>Dequeues, in order, the proposals that fit in one group and marks them as sent.</summary>
    private void TakeGroup(int maxCount)
    {
        group.Clear();
        long bytes = 0;
        while (group.Count < maxCount && waiting.TryPeek(out Proposal? next) && bytes + next.Size <= options.MaxGroupBytes)
        {
            if (!pending.ContainsKey(next.Sequence))
            {
                waiting.Dequeue(); // Committed while it was queued for the next leader.
                continue;
            }

            bytes += next.Size;
            next.IsInFlight = true;
            next.Attempts++;
            next.PossibleAppends++;
            group.Add(waiting.Dequeue());
        }
    }

    private List<ReadOnlyMemory<byte>> WrapGroup()
    {
        long floor = pending.First().Key;
        List<ReadOnlyMemory<byte>> commands = new(group.Count);
        foreach (Proposal proposal in group)
        {
            commands.Add(new CommandEnvelope(self.Incarnation, boot, proposal.Sequence, floor).Wrap(proposal.Encoded.Span));
        }

        return commands;
    }

    private async Task ForwardAsync(IPeerTransport peers, NodeId leader, SharedBuffer payload, List<(Proposal Proposal, int Attempt)> batch)
    {
        Result<long> response = await CallAsync(peers, leader, PeerMessageKind.Propose, payload, CallTimeout);
        Post(() => EndForward(batch, response));
    }

    private void EndForward(List<(Proposal Proposal, int Attempt)> batch, Result<long> response)
    {
        forwards--;
        if (response.IsOk)
        {
            return; // The leader has the proposals; they complete when they are applied here.
        }

        bool isUntouched =
            response.Error.Code
            is ErrorCode.Unreachable
                or ErrorCode.NotController
                or ErrorCode.MetadataUnavailable
                or ErrorCode.ShuttingDown
                or ErrorCode.Overloaded
                or ErrorCode.DiskFull
                or ErrorCode.InvalidArgument
                or ErrorCode.MalformedRequest
                or ErrorCode.UnsupportedBatchVersion;
        bool isFinal =
            response.Error.Code
            is ErrorCode.Overloaded
                or ErrorCode.DiskFull
                or ErrorCode.InvalidArgument
                or ErrorCode.MalformedRequest
                or ErrorCode.UnsupportedBatchVersion;
        bool isBack = false;
        foreach ((Proposal proposal, int attempt) in batch)
        {
            if (!pending.ContainsKey(proposal.Sequence))
            {
                continue; // Already applied or abandoned.
            }

            proposal.PossibleAppends -= isUntouched ? 1 : 0;
            if (!proposal.IsInFlight || proposal.Attempts != attempt)
            {
                continue; // Already requeued or sent to another leader.
            }

            if (isFinal && proposal.PossibleAppends == 0)
            {
                Drop(proposal, response.Error);
                continue;
            }

            proposal.IsInFlight = false;
            isBack = true;
        }

        if (isBack)
        {
            waiting = new Queue<Proposal>(pending.Values.Where(proposal => !proposal.IsInFlight));
            retryProposalsAt = turnTime + RetryDelay;
        }
    }

    /// <summary>Fails a proposal that was not applied.</summary>
    private void Drop(Proposal proposal, Error error)
    {
        pending.Remove(proposal.Sequence);
        lock (gate)
        {
            openProposals--;
        }

        proposal.Complete(error);
    }

    /// <summary>Appends proposals that another node forwarded.</summary>
    private void TakeRemote(IReadOnlyList<ReadOnlyMemory<byte>> commands, TaskCompletionSource<Result<long>> response)
    {
        lock (gate)
        {
            remoteBatches--;
        }

        if (core.ProposalError is { } error)
        {
            response.TrySetResult(error);
            return;
        }

        long first = core.Log.LastIndex + 1;
        Step(new RaftInput.Propose(commands));
        taken.Add((first, core.Log.LastIndex, response));
    }

    /// <summary>Acknowledges forwarded proposals that are now in the log. They may take effect even if this node fails.</summary>
    private void AcknowledgeForwarded()
    {
        foreach ((_, _, TaskCompletionSource<Result<long>> response) in taken)
        {
            response.TrySetResult(0L);
        }

        taken.Clear();
    }

    private void EndTaken(Error error)
    {
        foreach ((_, _, TaskCompletionSource<Result<long>> response) in taken)
        {
            response.TrySetResult(error);
        }

        taken.Clear();
    }

    /// <summary>Rejects the proposals from the given index on because the disk is full. None of them were replicated.</summary>
    private void RejectUnwritten(long from)
    {
        Error full = new(ErrorCode.DiskFull, "not enough disk space for the change; free disk space and retry");
        EndTaken(full);
        List<Proposal> failed = [.. pending.Values.Where(proposal => proposal.IsInFlight && proposal.Index >= from)];
        foreach (Proposal proposal in failed)
        {
            proposal.PossibleAppends--;
            proposal.Index = 0;
            proposal.IsInFlight = false;
            if (proposal.PossibleAppends == 0)
            {
                Drop(proposal, full);
            }
            else
            {
                waiting.Enqueue(proposal);
            }
        }
    }

    /// <summary>
    /// Completes the proposals that a snapshot from the leader covers. They are committed, but their results are unknown.
    /// </summary>
    private void ForgetAppliedElsewhere()
    {
        foreach (Proposal proposal in pending.Values.Where(proposal => state.IsApplied(self.Incarnation, boot, proposal.Sequence)).ToList())
        {
            Drop(
                proposal,
                new Error(
                    ErrorCode.OutcomeUnknown,
                    "the change was committed, but this node installed a snapshot instead of applying it; read the metadata to see the "
                        + "result"
                )
            );
        }

        waiting = new Queue<Proposal>(pending.Values.Where(proposal => !proposal.IsInFlight));
    }

    /// <summary>Fails proposals that have timed out. The error states whether they may still take effect.</summary>
    private void ExpireProposals()
    {
        bool isExpired = false;
        while (pending.Count > 0 && pending.First().Value is { } oldest && turnTime >= oldest.Deadline)
        {
            Drop(
                oldest,
                oldest.PossibleAppends > 0
                    ? new Error(
                        ErrorCode.OutcomeUnknown,
                        $"the change was not committed within {options.RequestTimeout.TotalSeconds} s; it may still take effect"
                    )
                    : new Error(
                        ErrorCode.MetadataUnavailable,
                        $"the metadata quorum had no leader for {options.RequestTimeout.TotalSeconds} s; the request had no effect"
                    )
            );
            isExpired = true;
        }

        if (isExpired)
        {
            waiting = new Queue<Proposal>(pending.Values.Where(proposal => !proposal.IsInFlight));
        }
    }
}
