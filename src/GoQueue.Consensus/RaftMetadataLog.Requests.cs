using GoQueue.Consensus.Core;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using static GoQueue.Consensus.LeaderCalls;

namespace GoQueue.Consensus;

/// <content>Linearizable reads, confirmed locally or through the leader, and request timeouts.</content>
public sealed partial class RaftMetadataLog
{
    private const int MaxOpenReads = 100_000;

    private readonly Dictionary<long, ReadRequest> readsByTicket = [];
    private readonly List<ReadRequest> readsAtIndex = [];
    private List<ReadRequest> readsWaiting = [];
    private TimeSpan retryReadsAt;
    private long nextTicket = 1;
    private int openReads;
    private bool isReadIndexInFlight;

    public async ValueTask<Result<long>> ReadIndexAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ReadRequest read = new(Now() + options.RequestTimeout, isRemote: false);
        return PostRequest(() => QueueRead(read)) is { } error ? error : await read.Completion.Task.UnlessCancelledAsync(cancellationToken);
    }

    /// <summary>Queues a request for the loop. Returns null if it was accepted, or else the error.</summary>
    private Error? PostRequest(Action work)
    {
        lock (gate)
        {
            if (CheckAvailable() is { } error)
            {
                return error;
            }
        }

        return Post(work) ? null : new Error(ErrorCode.ShuttingDown, "the metadata log is closed");
    }

    private void QueueRead(ReadRequest read)
    {
        if (openReads >= MaxOpenReads)
        {
            read.Completion.TrySetResult(new Error(ErrorCode.Overloaded, $"the limit of {openReads} pending metadata reads is reached"));
            return;
        }

        openReads++;
        readsWaiting.Add(read);
    }

    private void MoveReads()
    {
        MoveAdmin();
        if (readsWaiting.Count == 0)
        {
            return;
        }

        if (core.Role == RaftRole.Leader)
        {
            List<long> tickets = new(readsWaiting.Count);
            foreach (ReadRequest read in readsWaiting)
            {
                long ticket = nextTicket++;
                readsByTicket.Add(ticket, read);
                tickets.Add(ticket);
            }

            readsWaiting.Clear();
            Step(new RaftInput.Read(tickets));
            return;
        }

        RejectRemoteReads();
        if (
            readsWaiting.Count > 0
            && !isReadIndexInFlight
            && core.Leader is { } leader
            && environment.Peers is { } peers
            && turnTime >= retryReadsAt
        )
        {
            // One read-index request covers all waiting reads. Later reads must wait for the next request.
            isReadIndexInFlight = true;
            environment.Tasks.Observe(RequestReadIndexAsync(peers, leader.Node, readsWaiting), "requesting a read index");
            readsWaiting = [];
        }
    }

    private void RejectRemoteReads()
    {
        foreach (ReadRequest read in readsWaiting)
        {
            if (read.IsRemote)
            {
                EndRead(read, NotController());
            }
        }

        readsWaiting.RemoveAll(read => read.IsRemote);
    }

    private async Task RequestReadIndexAsync(IPeerTransport peers, NodeId leader, List<ReadRequest> reads)
    {
        Result<long> response = await CallAsync(peers, leader, PeerMessageKind.ReadIndex, PeerCalls.WriteRead(), CallTimeout);
        Post(() => CompleteReadIndexRequest(reads, response));
    }

    private void CompleteReadIndexRequest(List<ReadRequest> reads, Result<long> response)
    {
        isReadIndexInFlight = false;
        foreach (ReadRequest read in reads)
        {
            if (response.IsOk)
            {
                read.Index = response.Value;
                readsAtIndex.Add(read);
            }
            else
            {
                readsWaiting.Add(read);
                retryReadsAt = turnTime + RetryDelay;
            }
        }
    }

    private void RecordReadIndex(long ticket, long index)
    {
        if (!readsByTicket.Remove(ticket, out ReadRequest? read))
        {
            return;
        }

        if (read.IsRemote)
        {
            EndRead(read, index);
            return;
        }

        read.Index = index;
        readsAtIndex.Add(read);
    }

    private void RetryRead(long ticket)
    {
        if (readsByTicket.Remove(ticket, out ReadRequest? read))
        {
            readsWaiting.Add(read);
        }
    }

    private void EndRead(ReadRequest read, Result<long> response)
    {
        openReads--;
        read.Completion.TrySetResult(response);
    }

    /// <summary>Completes finished requests, after this turn's entries have been applied.</summary>
    private void SettleRequests()
    {
        foreach (ReadRequest read in readsAtIndex)
        {
            if (read.Index <= state.AppliedIndex)
            {
                EndRead(read, Image.Version);
            }
        }

        readsAtIndex.RemoveAll(read => read.Completion.Task.IsCompleted);
        foreach (AdminRequest request in admin)
        {
            SettleAdmin(request);
        }

        admin.RemoveAll(request => request.State == AdminState.Ended);
    }

    /// <summary>Fails requests that have timed out. A closing node allows all requests a short grace period.</summary>
    private void ExpireRequests()
    {
        ExpireProposals();
        Error late = new(
            ErrorCode.MetadataUnavailable,
            $"the metadata quorum did not respond within {options.RequestTimeout.TotalSeconds} s"
        );
        EndReadsWhere(read => turnTime >= read.Deadline, late);
        foreach (AdminRequest request in admin)
        {
            if (turnTime >= request.Deadline && request.State != AdminState.Ended)
            {
                bool isOpen = request.WasTried || request.State is AdminState.Deciding or AdminState.Forwarded;
                request.End(isOpen ? new Error(ErrorCode.OutcomeUnknown, late.Detail + "; the change may still take effect") : late);
            }
        }

        bool isClosingNow;
        lock (gate)
        {
            isClosingNow = isClosing;
        }

        closeBy ??= isClosingNow ? turnTime + CloseTimeout : null;
        if (turnTime >= closeBy)
        {
            RejectPending(ErrorCode.ShuttingDown, "the metadata log is closing");
        }
    }

    private void EndReadsWhere(Predicate<ReadRequest> isOver, Error error)
    {
        foreach ((long ticket, ReadRequest read) in readsByTicket.Where(entry => isOver(entry.Value)).ToList())
        {
            readsByTicket.Remove(ticket);
            EndRead(read, error);
        }

        foreach (List<ReadRequest> list in (ReadOnlySpan<List<ReadRequest>>)[readsWaiting, readsAtIndex])
        {
            foreach (ReadRequest read in list)
            {
                if (isOver(read))
                {
                    EndRead(read, error);
                }
            }

            list.RemoveAll(isOver);
        }
    }

    private void EndReads(Error error) => EndReadsWhere(static _ => true, error);

    /// <summary>Returns the next time at which the loop must run even without input.</summary>
    private TimeSpan RequestDeadline()
    {
        TimeSpan due = closeBy ?? TimeSpan.MaxValue;
        if (pending.Count > 0)
        {
            Sooner(ref due, pending.First().Value.Deadline);
            if (waiting.Count > 0 && retryProposalsAt > turnTime)
            {
                Sooner(ref due, retryProposalsAt);
            }
        }

        foreach (ReadRequest read in readsWaiting)
        {
            Sooner(ref due, read.Deadline);
            Sooner(ref due, retryReadsAt > turnTime ? retryReadsAt : TimeSpan.MaxValue);
        }

        foreach (AdminRequest request in admin)
        {
            Sooner(ref due, request.Deadline);
            Sooner(ref due, request.State == AdminState.Waiting ? turnTime + RetryDelay : TimeSpan.MaxValue);
        }

        return due;
    }

    private static void Sooner(ref TimeSpan due, TimeSpan other) => due = other < due ? other : due;

    private Error NotController() => new(ErrorCode.NotController, $"node {self} is not the leader of the metadata quorum");
}
