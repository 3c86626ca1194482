using GoQueue.Broker.Health;
using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;
using GoQueue.Threading;

namespace GoQueue.Broker.Controller;

/// <summary>
/// The controller. Runs on every node, but is active only on the metadata quorum leader. It tracks broker liveness, evaluates the policies
/// in <c>GoQueue.Metadata</c> and proposes changes. Proposals carry their base versions, so a stale controller cannot overwrite its
/// successor's changes.
/// </summary>
/// <remarks>
/// Each round examines only topics that changed, or that have replicas on a broker whose state changed. Decisions are idempotent. Fencing a
/// broker and electing new leaders are proposed concurrently in the same round. Heartbeats and link events may arrive on any thread; all
/// other state is confined to the loop.
/// </remarks>
internal sealed partial class ControllerLoop
{
    private readonly NodeId self;
    private readonly ControllerOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly IMetadataQuorum quorum;
    private readonly RestartElections restarts;
    private readonly LevelUpgrades levels;
    private readonly NodeWatchdog watchdog;
    private readonly AsyncSignal woken = new();
    private readonly Lock livenessGate = new();
    private readonly BrokerLiveness liveness;
    private readonly VoterClocks clocks = new(); // also guarded by livenessGate

    // Accessed only by the loop.
    private readonly SortedSet<TopicId> dirty = [];
    private readonly SortedDictionary<NodeId, BrokerState> brokersSeen = [];
    private CoreSelection core;
    private MetadataImage? unconfirmed; // kept until every partition has skipped epochs
    private long seenVersion;
    private long term = -1;
    private long loggedTerm = -1; // a lapsed lease restarts the controller within the same term
    private TimeSpan activeAt; // the last round in which this node was the controller
    private TimeSpan preferredAt;
    private TimeSpan quorumAt;
    private Task quorumStep = Task.CompletedTask;
    private readonly SortedSet<TopicId> leaderless = []; // topics that the next comparison examines
    private Task comparing = Task.CompletedTask;
    private TimeSpan comparedAt;
    private long comparedTerm = -1;

    public ControllerLoop(
        NodeId self,
        ControllerOptions options,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        IMetadataQuorum quorum,
        IPeerTransport peers,
        RestartElections restarts,
        NodeWatchdog watchdog
    )
    {
        this.restarts = restarts;
        this.watchdog = watchdog;
        this.self = self;
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        this.quorum = quorum;
        levels = new LevelUpgrades(peers);
        core = new CoreSelection(self);
        liveness = new BrokerLiveness(options.FenceAfter);
        peers.OnCall(PeerMessageKind.BrokerHeartbeat, ReceiveAsync);
        peers.OnLinkChange(LinkChanged);
    }

    private TimeSpan Now => environment.Time.GetElapsedTime(0);

    /// <summary>
    /// Runs until cancelled. Can be restarted after a failure, because all state is rebuilt from the image and from heartbeats.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource watching = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task images = WatchAsync(WatchImagesAsync, watching.Token);
        Task statuses = WatchAsync(WatchStatusAsync, watching.Token);
        term = -1;
        try
        {
            await RunRoundsAsync(watching.Token);
        }
        finally
        {
            watching.Cancel();
            await images;
            await statuses;
            await quorumStep;
            await comparing;
        }
    }

    private async Task RunRoundsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            woken.Reset();
            TimeSpan pause = await RoundAsync(cancellationToken);
            TimeSpan before = Now;
            await woken.WaitAsync(pause, environment.LoopTimers, cancellationToken);
            if (Now - before > pause + options.PauseNoticed)
            {
                Log.ControllerPaused(environment.Logger, (long)(Now - before).TotalMilliseconds);
                RenewLiveness(activeAt);
            }
        }
    }

    /// <summary>Handles a local or remote heartbeat. Errors: NotController, StaleBrokerEpoch.</summary>
    public Result<ControllerHeartbeatReply> Receive(NodeId from, Heartbeat beat)
    {
        QuorumStatus status = quorum.Status;
        if (!status.IsLeader)
        {
            return new Error(ErrorCode.NotController, $"{self} is not the leader of the metadata quorum");
        }

        MetadataImage image = metadata.Image;
        bool isKnown = image.TryGetBroker(from, out BrokerImage? broker);
        if (image.Version >= beat.Epoch.Value && (!isKnown || broker!.Epoch != beat.Epoch))
        {
            return new Error(
                ErrorCode.StaleBrokerEpoch,
                $"broker {from} is registered with epoch {broker?.Epoch}, but its heartbeat has epoch {beat.Epoch}"
            );
        }

        UnixMillis? previous = environment.Agreed.IsKnown ? environment.Agreed.Correct(UnixMillis.From(environment.Time), Now) : null;
        ClockResponse clock;
        lock (livenessGate)
        {
            liveness.RecordHeartbeat(from, beat.Epoch, beat.Applied, beat.WantsToStop, Now);
            clock = beat.Clock.IsNone
                ? ClockResponse.None
                : clocks.Report(from, beat.Clock, status, Now, previous, environment.Agreed.BeforeRestart);
        }

        bool isWaitingForUs = broker is not null && (broker.IsFenced || (beat.WantsToStop && !broker.IsStopping));
        if (isWaitingForUs)
        {
            woken.Set();
        }

        return new ControllerHeartbeatReply(beat.WantsToStop && broker is not null && ControllerPolicy.MayStop(broker, View(image)), clock);
    }

    private ValueTask<Result<PeerReply>> ReceiveAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (
            !Heartbeat.Decode(message.Payload.Span).TryGet(out Heartbeat beat, out Error error)
            || !Receive(message.From, beat).TryGet(out ControllerHeartbeatReply ack, out error)
        )
        {
            return new(error);
        }

        return new(new PeerReply(ack.Encode()));
    }

    private void LinkChanged(PeerLinkChange change)
    {
        lock (livenessGate)
        {
            liveness.LinkChanged(change, Now);
        }

        woken.Set();
    }

    /// <summary>Runs one controller round and returns the maximum delay before the next.</summary>
    private async Task<TimeSpan> RoundAsync(CancellationToken cancellationToken)
    {
        QuorumStatus status = quorum.Status;
        if (!status.IsLeader)
        {
            term = -1;
            return status.Leader == self ? options.LeaseInterval : options.FenceAfter;
        }

        MetadataImage image = metadata.Image;
        if (term != status.Term)
        {
            BeginTerm(status.Term, image);
        }

        activeAt = Now;
        SelectCore(image, status);
        ClusterView view = View(image);
        FindDirty(image, view);
        List<MetadataCommand> commands = [.. PlanBrokerChanges(image)];
        if (levels.Automatic(image) is { } raise)
        {
            commands.Add(raise);
        }

        List<PartitionChange> changes = ControllerPolicy.Partitions(dirty, view);
        List<AlterTopicCommand> minimums = [.. ReplicationPolicy.Due(dirty, image)];
        unconfirmed ??= status.MustSkipEpochs ? image : null;
        CompareRestarted(status, view, cancellationToken);
        dirty.Clear();
        if (changes.Count == 0 && IsPreferredDue())
        {
            changes = ControllerPolicy.PreferredLeaders(view, options.MaxPreferredLeaders);
            changes.RemoveAll(change => core.IsOnProbation(change.Leader!.Value, activeAt));
        }

        if (unconfirmed is not null)
        {
            changes = UnconfirmedMetadataPolicy.Extend(changes, unconfirmed, image);
            unconfirmed = status.MustSkipEpochs || changes.Count > 0 ? unconfirmed : null;
        }

        commands.AddRange(ControllerPolicy.Batches(changes));
        commands.AddRange(minimums);
        StepQuorum(status, view, cancellationToken);
        if (commands.Count == 0 || await ProposeAsync(commands, cancellationToken))
        {
            return options.TickInterval;
        }

        dirty.UnionWith(changes.Select(change => change.Partition.Topic).Concat(minimums.Select(static command => command.Id)));
        return options.RetryInterval;
    }

    /// <summary>Runs the elections among restarted replicas in the background, because they wait for other brokers.</summary>
    private void CompareRestarted(QuorumStatus status, ClusterView view, CancellationToken cancellationToken)
    {
        leaderless.UnionWith(
            dirty.Where(id =>
                view.Image.TryGetTopic(id, out TopicImage? topic) && topic.Partitions.Any(partition => LogComparison.IsDue(partition, view))
            )
        );
        if (!comparing.IsCompleted || !(leaderless.Count > 0 || (restarts.IsWaiting && Now - comparedAt >= 2 * options.TickInterval)))
        {
            return;
        }

        if (comparedTerm != status.Term)
        {
            comparedTerm = status.Term;
            restarts.Reset();
        }

        bool mustSkipEpochs = unconfirmed is not null;
        comparedAt = Now;
        comparing = ElectAsync([.. leaderless]);
        environment.Tasks.Observe(comparing, "electing partition leaders");
        leaderless.Clear();

        async Task ElectAsync(TopicId[] topics)
        {
            try
            {
                List<PartitionChange> elections = await restarts.DecideAsync(
                    view,
                    topics,
                    status.IsUnconfirmed,
                    mustSkipEpochs,
                    cancellationToken
                );
                await ProposeAsync([.. ControllerPolicy.Batches(elections)], cancellationToken);
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
            {
                // The next controller compares the logs again.
            }
        }
    }

    private void BeginTerm(long newTerm, MetadataImage image)
    {
        term = newTerm;
        seenVersion = 0;
        brokersSeen.Clear();
        dirty.Clear();
        RenewLiveness(loggedTerm == newTerm ? activeAt : null);
        if (loggedTerm != newTerm)
        {
            loggedTerm = newTerm;
            preferredAt = Now;
            core = new CoreSelection(self);
            Log.ControllerBegins(environment.Logger, self, newTerm, image.Version);
        }
    }

    private void SelectCore(MetadataImage image, QuorumStatus status)
    {
        LinkGraph links = watchdog.Links;
        ClusterView view = View(image);
        NodeList before = core.CutOff;
        core.Update(image, status, links, view.Running, view.Full, Now);
        foreach (NodeId node in core.CutOff.Without(before).Where(view.MayLead))
        {
            Log.BrokerCutOff(environment.Logger, node, links.MissingOf(node));
        }

        lock (livenessGate)
        {
            liveness.CutOff = core.CutOff;
        }
    }

    private void FindDirty(MetadataImage image, ClusterView view)
    {
        foreach (TopicImage topic in image.TopicsChangedSince(seenVersion))
        {
            dirty.Add(topic.Id);
        }

        seenVersion = image.Version;
        foreach (BrokerImage broker in image.Brokers)
        {
            BrokerState state = new(
                broker.Epoch,
                view.IsGone(broker.Node),
                broker.IsStopping,
                view.AvoidsLeading(broker.Node),
                view.Silent.Contains(broker.Node),
                view.Running.Contains(broker.Node)
            );
            if (!brokersSeen.TryGetValue(broker.Node, out BrokerState before) || before != state)
            {
                brokersSeen[broker.Node] = state;
                dirty.UnionWith(image.TopicsOn(broker.Node).Select(topic => topic.Id));
            }
        }
    }

    private List<AlterBrokerCommand> PlanBrokerChanges(MetadataImage image)
    {
        lock (livenessGate)
        {
            return [.. ControllerPolicy.Brokers(image, liveness, self, Now)];
        }
    }

    private bool IsPreferredDue()
    {
        bool isDue = options.PreferredLeaderInterval > TimeSpan.Zero && Now - preferredAt >= options.PreferredLeaderInterval;
        preferredAt = isDue ? Now : preferredAt;
        return isDue;
    }

    /// <summary>
    /// Proposes the commands. Returns false if any proposal failed or was rejected; a later round recomputes those from the new image.
    /// </summary>
    private async Task<bool> ProposeAsync(List<MetadataCommand> commands, CancellationToken cancellationToken)
    {
        // Propose concurrently: the commands are independent and enter one group commit in this order.
        List<Task<Result<MetadataOutcome>>> proposals =
        [
            .. commands.Select(command => metadata.ProposeAsync(command, cancellationToken).AsTask()),
        ];
        bool allDecided = true;
        for (int i = 0; i < proposals.Count; i++)
        {
            if ((await proposals[i]).TryGet(out MetadataOutcome? outcome, out Error error))
            {
                Report(commands[i], outcome);
                allDecided &= !outcome.IsRefused;
            }
            else
            {
                allDecided = false;
                Log.ProposalFailed(environment.Logger, commands[i].GetType().Name, error);
            }
        }

        return allDecided;
    }

    private void Report(MetadataCommand command, MetadataOutcome outcome)
    {
        switch (command, outcome)
        {
            case (AlterBrokerCommand alter, { IsRefused: false }):
                Log.BrokerChanged(environment.Logger, alter.Node, alter.Change, alter.Epoch);
                break;
            case (RaiseLevelCommand, MetadataOutcome.LevelRaised raised):
                Log.LevelRaised(environment.Logger, raised.Level);
                break;
            case (AlterPartitionsCommand alter, MetadataOutcome.PartitionsAltered altered):
                Log.PartitionsChanged(environment.Logger, altered.Applied, alter.Changes.Count);
                PartitionChange[] applied =
                [
                    .. alter.Changes.ExceptBy(altered.Rejections.Select(static one => one.Partition), static one => one.Partition),
                ];
                foreach (PartitionChange change in applied.Where(change => change.Election != ElectionKind.Clean))
                {
                    Log.UncleanElection(environment.Logger, change.Partition, change.Leader ?? default, change.Election);
                    environment.UncleanElections?.Invoke(change);
                }

                foreach (PartitionChange change in applied.Where(static change => change.Verification == Verification.Inconclusive))
                {
                    DiskLog.UnverifiedElection(environment.Logger, change.Partition, change.Leader ?? default);
                }

                break;
            default:
                Log.ProposalRefused(environment.Logger, command.GetType().Name, outcome.Error ?? default);
                break;
        }
    }

    private void RenewLiveness(TimeSpan? pausedAt)
    {
        lock (livenessGate)
        {
            liveness.RenewAll(metadata.Image.Brokers, Now, pausedAt);
        }
    }

    /// <summary>Combines the image with current broker liveness.</summary>
    private ClusterView View(MetadataImage image)
    {
        TimeSpan now = Now;
        NodeList withdrawn = watchdog.WithdrawnPeers;
        NodeList full = environment.Disk.IsFull ? environment.FullPeers().With(self) : environment.FullPeers();
        lock (livenessGate)
        {
            liveness.Withdrawn = withdrawn;
            SortedSet<NodeId> gone =
            [
                .. image.Brokers.Select(broker => broker.Node).Where(node => node != self && liveness.IsGone(node, now)),
            ];
            return new ClusterView(image, broker => gone.Contains(broker.Node))
            {
                Full = full,
                Running = NodeList.From(
                    image.Brokers.Select(static broker => broker.Node).Where(node => node == self || !liveness.HasFailed(node, now))
                ),
                Silent = NodeList.From(image.Brokers.Where(broker => !liveness.HasHeartbeat(broker)).Select(static broker => broker.Node)),
            };
        }
    }

    private static async Task WatchAsync(Func<CancellationToken, Task> watch, CancellationToken cancellationToken)
    {
        try
        {
            await watch(cancellationToken);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // The source is closed or the controller is stopping.
        }
    }

    private async Task WatchImagesAsync(CancellationToken cancellationToken)
    {
        long seen = metadata.Image.Version;
        while (true)
        {
            seen = (await metadata.WaitForChangeAsync(seen, cancellationToken)).Version;
            woken.Set();
        }
    }

    private async Task WatchStatusAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            long seen = quorum.Status.Sequence;
            woken.Set();
            await quorum.WaitForStatusChangeAsync(seen, cancellationToken);
        }
    }

    /// <summary>A broker's state as of the last round.</summary>
    private readonly record struct BrokerState(
        BrokerEpoch Epoch,
        bool IsGone,
        bool IsStopping,
        bool AvoidsLeading,
        bool IsSilent,
        bool IsRunning
    );
}
