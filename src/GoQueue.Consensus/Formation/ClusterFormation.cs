using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// Drives <see cref="FormationMachine"/>: exchanges views with other nodes and persists the formation record. Create it before the
/// transport starts. It serves requests for the lifetime of the node, because late nodes discover the cluster that way.
/// </summary>
public sealed class ClusterFormation
{
    private static readonly TimeSpan ExchangeInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan DiscoveryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstLogDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly FormationOptions options;
    private readonly FormationEnvironment environment;
    private readonly FormationFile file;
    private readonly FormationMachine machine;
    private readonly long started;
    private readonly SortedSet<NodeId> inFlight = [];
    private readonly SortedDictionary<NodeId, PeerAddress> known = [];
    private FormationRecord? saved;
    private Exception? broken;
    private TaskCompletionSource changed = NewSignal();

    /// <exception cref="MetadataLogUnusableException">The formation record cannot be read.</exception>
    public ClusterFormation(FormationOptions options, FormationEnvironment environment, ILogDirectory directory)
    {
        this.options = options;
        this.environment = environment;
        file = new FormationFile(directory);
        saved = file.Load();
        machine = new FormationMachine(options, saved, environment.NewId);
        started = environment.Time.GetTimestamp();
        foreach (PeerAddress member in options.Members)
        {
            known[member.Node] = member;
        }

        environment.Transport.OnCall(PeerMessageKind.FormationView, HandleViewAsync);
        environment.Transport.OnLinkChange(_ => Wake());
    }

    /// <summary>The persisted record; null for an empty data directory.</summary>
    public FormationRecord? Record
    {
        get
        {
            lock (gate)
            {
                return saved;
            }
        }
    }

    /// <summary>The known node addresses, sorted by node id, from the static list or from name discovery.</summary>
    public IReadOnlyList<PeerAddress> Known
    {
        get
        {
            lock (gate)
            {
                return [.. known.Values];
            }
        }
    }

    /// <summary>
    /// Completes when the cluster is formed, with this node either in the genesis (stage <c>Formed</c>) or due to join. Completes
    /// immediately if formation was already decided at startup.
    /// </summary>
    /// <exception cref="MetadataLogUnusableException">The node cannot become part of the cluster that it found.</exception>
    public async Task<FormationRecord> RunAsync(CancellationToken cancellationToken)
    {
        if (Record is { IsDecided: true } already)
        {
            return already;
        }

        using CancellationTokenSource finding = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task finder = FindAsync(finding.Token);
        try
        {
            return await AgreeAsync(cancellationToken);
        }
        finally
        {
            finding.Cancel();
            await finder;
        }
    }

    /// <summary>Records that the cluster added this incarnation as a learner, so that the node stops asking to join.</summary>
    public void MarkJoined()
    {
        lock (gate)
        {
            machine.Joined();
            SaveIfChanged();
        }
    }

    private async Task<FormationRecord> AgreeAsync(CancellationToken cancellationToken)
    {
        TimeSpan sayAt = FirstLogDelay;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task change;
            FormationRecord? record;
            string problem;
            lock (gate)
            {
                machine.Advance(Now);
                SaveIfChanged();
                change = changed.Task;
                record = saved;
                problem = machine.Problem;
                if (machine.Fatal is { } fatal)
                {
                    throw new MetadataLogUnusableException(fatal);
                }
            }

            if (record is { IsDecided: true })
            {
                // Announce the decision so that other nodes need not poll for it.
                await TaskWaiting.AllAsync(ExchangeWithAll(cancellationToken));
                Log.Formed(
                    environment.Logger,
                    record.Genesis.ClusterId,
                    record.Stage,
                    string.Join(", ", record.Genesis.Voters.Select(member => member.Node))
                );
                return record;
            }

            if (Now >= sayAt)
            {
                sayAt = Now + LogInterval;
                Log.StillForming(environment.Logger, problem);
            }

            Array.ForEach(ExchangeWithAll(cancellationToken), exchange => environment.Tasks.Observe(exchange, "forming the cluster"));
            await TaskWaiting.EitherAsync(change, Task.Delay(ExchangeInterval, environment.Time, cancellationToken));
        }
    }

    /// <summary>Exchanges views with every known node that has no request outstanding.</summary>
    private Task[] ExchangeWithAll(CancellationToken cancellationToken)
    {
        List<Task> asked = [];
        SharedBuffer view;
        List<NodeId> nodes = [];
        lock (gate)
        {
            if (broken is not null)
            {
                return [];
            }

            view = machine.View.Encode();
            foreach (NodeId node in known.Keys)
            {
                if (node != options.Self && inFlight.Add(node))
                {
                    nodes.Add(node);
                }
            }
        }

        foreach (NodeId node in nodes)
        {
            asked.Add(ExchangeAsync(node, view.Retain(), cancellationToken));
        }

        view.Release();
        return [.. asked];
    }

    /// <summary>Exchanges views with one node. Never throws; an unresponsive node is retried later.</summary>
    private async Task ExchangeAsync(NodeId node, SharedBuffer view, CancellationToken cancellationToken)
    {
        Guid? diskBefore = IncarnationOf(node);
        try
        {
            Result<SharedBuffer> response = await environment.Transport.CallAsync(
                node,
                PeerMessageKind.FormationView,
                PeerChannel.Control,
                view,
                RequestTimeout,
                cancellationToken
            );
            EndExchange(node); // Clear the outstanding request first, so that any resulting change is also sent to that node.
            if (response.IsOk)
            {
                using SharedBuffer bytes = response.Value;
                if (FormationView.Decode(bytes.Span).TryGet(out FormationView? theirs, out _) && theirs.Node == node)
                {
                    ObserveResponse(theirs, diskBefore);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Formation ends.
        }
        catch (Exception)
        {
            Invariant.Check(broken is not null, "only the disk fails here, and then formation ends with that");
        }
        finally
        {
            EndExchange(node);
        }
    }

    private void EndExchange(NodeId node)
    {
        lock (gate)
        {
            inFlight.Remove(node);
        }
    }

    private ValueTask<Result<PeerReply>> HandleViewAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (!FormationView.Decode(message.Payload.Span).TryGet(out FormationView? theirs, out Error damaged))
        {
            return ValueTask.FromResult<Result<PeerReply>>(damaged);
        }

        if (theirs.Node != message.From || theirs.Incarnation != message.Incarnation)
        {
            return ValueTask.FromResult<Result<PeerReply>>(
                new Error(ErrorCode.MalformedRequest, $"node {message.From} identified itself as node {theirs.Node}")
            );
        }

        Observe(theirs);
        lock (gate)
        {
            return ValueTask.FromResult<Result<PeerReply>>(
                broken is null
                    ? new PeerReply(machine.View.Encode())
                    : new Error(ErrorCode.StorageFailure, $"node {options.Self} cannot persist the proposal")
            );
        }
    }

    /// <summary>
    /// Processes a response, unless it is stale because another incarnation of the node has made contact over its own connection in the
    /// meantime.
    /// </summary>
    private void ObserveResponse(FormationView view, Guid? diskBefore)
    {
        lock (gate)
        {
            Guid? diskNow = machine.IncarnationOf(view.Node);
            if (diskNow == diskBefore || diskNow == view.Incarnation)
            {
                Observe(view);
            }
        }
    }

    private Guid? IncarnationOf(NodeId node)
    {
        lock (gate)
        {
            return machine.IncarnationOf(node);
        }
    }

    private void Observe(FormationView view)
    {
        lock (gate)
        {
            if (broken is not null)
            {
                return;
            }

            machine.Observe(view, Now);
            SaveIfChanged();
            if (machine.Fatal is not null)
            {
                Wake();
            }
        }
    }

    /// <summary>
    /// Persists a changed record. If that fails, the record is never shown to other nodes and formation fails. The caller holds
    /// <c>gate</c>.
    /// </summary>
    private void SaveIfChanged()
    {
        if (broken is { } before)
        {
            throw new IOException("cluster formation cannot continue", before);
        }

        if (machine.Record is not { } record || ReferenceEquals(record, saved))
        {
            return;
        }

        try
        {
            file.Save(record);
        }
        catch (Exception failure)
        {
            broken = failure;
            Wake();
            throw;
        }

        saved = record;
        Log.FormationStep(environment.Logger, record.Stage, record.Proposal.Coordinator, record.Proposal.Attempt);
        Wake();
    }

    private async Task FindAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (environment.Finder is { } finder)
            {
                Found(await finder.FindAsync(cancellationToken));
                await Task.Delay(DiscoveryInterval, environment.Time, cancellationToken);
            }

            Found([]);
        }
        catch (OperationCanceledException)
        {
            // Formation ends.
        }
    }

    /// <summary>Adds discovered nodes. Nodes are never removed, because a name may temporarily resolve to fewer addresses.</summary>
    private void Found(IReadOnlyList<PeerAddress> found)
    {
        lock (gate)
        {
            foreach (PeerAddress address in found)
            {
                known[address.Node] = address;
                machine.AddAddress(address);
            }

            environment.Transport.SetPeers([.. known.Values]);
            Wake();
        }
    }

    private TimeSpan Now => environment.Time.GetElapsedTime(started);

    private void Wake()
    {
        TaskCompletionSource signal;
        lock (gate)
        {
            signal = changed;
            changed = NewSignal();
        }

        signal.TrySetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
