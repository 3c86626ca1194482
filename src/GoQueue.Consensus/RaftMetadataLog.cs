using System.Buffers;
using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Consensus.Storage;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus;

/// <summary>
/// The cluster's metadata log: one Raft member with its storage and connections. A single loop owns the core, the disk and the state;
/// callers enqueue requests and wait. A single-node cluster is a Raft group with one voter.
/// </summary>
/// <remarks>
/// Each turn dequeues requests, steps the core, writes entries and hard state, sends messages, flushes once, applies committed entries,
/// publishes the image and completes requests. Requests that arrive during a turn form the next group; there is no other batching.
/// <code>
/// Open --the disk fails--> Failed   (the image stays readable; all requests are rejected until a restart)
/// Open, Failed --DisposeAsync--> Closing --no pending requests--> Closed
/// </code>
/// </remarks>
public sealed partial class RaftMetadataLog : IMetadataLog, IMetadataQuorum, ITurn
{
    private readonly RaftOptions options;
    private readonly RaftEnvironment environment;
    private readonly MemberId self;
    private readonly RestartGate restartGate;
    private readonly LostEntries lost;
    private readonly long started;
    private readonly RaftDisk disk;
    private readonly IRaftCore core;
    private readonly Feed<MetadataImage> feed;
    private readonly RaftMetrics? metrics;
    private readonly ITimer timer;
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReplicatedState state;
    private long boot;
    private bool isWithdrawn; // guarded by gate

    // Shared between callers and the loop. Guarded by gate.
    private readonly Lock gate = new();
    private Queue<Proposal> arrived = new();
    private List<(MemberId From, RaftMessage Message)> inbox = [];
    private Queue<Action> posted = new();
    private long nextSequence = 1;
    private int openProposals;
    private int remoteBatches;
    private bool isTurnScheduled = true; // Prevents turns from being scheduled until opening completes.
    private bool isClosing;
    private bool isFailed;
    private bool isClosed;

    private RaftMetadataLog(
        RecoveredRaft recovered,
        RaftOptions options,
        RaftEnvironment environment,
        Func<RaftStart, Action, IRaftCore>? engine
    )
    {
        this.options = options;
        this.environment = environment;
        self = recovered.Start.Self;
        hasLostVote = !recovered.Start.MayVote;
        boot = recovered.Boot;
        disk = recovered.Disk;
        state = recovered.State;
        started = environment.Time.GetTimestamp();
        restartGate = new RestartGate(recovered.Start, options, environment, () => status!.Newest, UpdateAbstention);
        RaftStart start = recovered.Start with
        {
            Abstains = restartGate.IsClosed,
            MayVoteFor = restartGate.MayVoteFor,
            FirstUnusedTerm = () => restartGate.FirstUnusedTerm,
            Commit = restartGate.WasAbsent ? 0 : recovered.Start.Commit,
        };
        core = engine is null
            ? new RaftCore(start, options, new Random(environment.Seed), TimeSpan.Zero)
            : engine(start, () => Post(() => Step(RaftInput.TimerFired.Instance)));
        lost = new LostEntries(recovered, restartGate, environment, this);
        feed = new Feed<MetadataImage>(state.Image, image => image.Version, typeof(IMetadataLog));
        status = new Feed<StatusFacts>(MakeFacts(0, TimeSpan.Zero), facts => facts.Sequence, typeof(IMetadataQuorum));
        timer = environment.Time.CreateTimer(
            static log => ((RaftMetadataLog)log!).OnTimer(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        metrics = environment.Meters is null ? null : new RaftMetrics(environment.Meters, status);
    }

    public MetadataImage Image => feed.Newest;

    /// <summary>Completes if the log has applied a change that the quorum has lost. The host must then close the log and open it again.</summary>
    public Task Diverged => lost.Diverged;

    /// <summary>
    /// Creates a member in an empty directory or recovers an existing one, reading the disk on the calling thread. A sole voter's image is
    /// up to date on return. Registers with the transport, so call it before the first peer connects.
    /// </summary>
    /// <param name="genesis">
    /// The cluster's genesis, which applies until the log or a snapshot changes the membership. A node that is not in it waits to be added.
    /// </param>
    /// <exception cref="MetadataLogUnusableException">The stored metadata is unusable.</exception>
    /// <exception cref="NewerFormatException">A file has a newer format version. Nothing was changed.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RaftMetadataLog Open(ILogDirectory directory, Genesis genesis, RaftOptions options, RaftEnvironment environment) =>
        OpenWith(engine: null, directory, genesis, options, environment);

    /// <param name="engine">
    /// Creates an alternative to <see cref="RaftCore"/> from the recovered state. Its callback argument requests a step from the loop.
    /// </param>
    internal static RaftMetadataLog OpenWith(
        Func<RaftStart, Action, IRaftCore>? engine,
        ILogDirectory directory,
        Genesis genesis,
        RaftOptions options,
        RaftEnvironment environment
    )
    {
        RecoveredRaft recovered = DivergedSnapshots.Recover(directory, genesis, options, environment);
        RaftMetadataLog log = new(recovered, options, environment, engine);
        log.Begin(directory.Path);
        return log;
    }

    /// <summary>
    /// Returns the cluster id from the newest snapshot in a directory, or null if no snapshot has one. Used for the genesis of a
    /// single-node cluster.
    /// </summary>
    /// <exception cref="MetadataLogUnusableException">The stored metadata cannot be used as it is.</exception>
    public static string? FindClusterId(ILogDirectory directory)
    {
        LegacyFormatGuard.ThrowIfLegacyFormat(directory);
        RaftSnapshot? snapshot = SnapshotFiles.LoadNewest(directory, []);
        return
            snapshot is not null
            && ReplicatedState.ReadSnapshot(snapshot.State.Span, snapshot.Index).TryGet(out ReplicatedState? state, out _)
            ? state.Image.ClusterId
            : null;
    }

    public async ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if ((command.Validate() ?? Image.Role.Check(command)) is { } rejection)
        {
            return rejection;
        }

        MetadataImage image = Image; // The format level only increases, so every node can read a command that fits it.
        if (image.Level < FormatLevel.Newest)
        {
            if (
                !CommandLevel
                    .Fit(command, image, node => environment.Peers?.LevelOf(node))
                    .TryGet(out MetadataCommand? fitting, out Error tooNew)
            )
            {
                return tooNew;
            }

            command = fitting;
        }

        ArrayBufferWriter<byte> encoded = new();
        MetadataCommandCodec.Encode(command, encoded, image.Level);
        Proposal proposal = new(command, encoded.WrittenMemory, Now() + options.RequestTimeout);
        if (proposal.Size > options.MaxGroupBytes)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the command has {encoded.WrittenCount} bytes; the limit is {options.MaxGroupBytes}"
            );
        }

        return Enqueue(proposal) is { } error ? error : await proposal.Completion.UnlessCancelledAsync(cancellationToken);
    }

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        feed.WaitForNewerAsync(seenVersion, cancellationToken);

    public void Abstain(bool abstains)
    {
        lock (gate)
        {
            isWithdrawn = abstains;
        }

        UpdateAbstention();
    }

    /// <summary>Rejects new requests, briefly waits for pending ones to commit, closes the log cleanly and wakes all waiters.</summary>
    public async ValueTask DisposeAsync()
    {
        bool ask;
        lock (gate)
        {
            ask = !isClosing && !isTurnScheduled;
            isTurnScheduled |= ask;
            isClosing = true;
        }

        if (ask)
        {
            environment.Loop.Schedule(this);
        }

        await closed.Task;
        await StopEngineAsync();
    }

    /// <summary>Stops the engine's own threads. May be called before disposal if the loop is gone, as after a simulated crash.</summary>
    internal async ValueTask StopEngineAsync()
    {
        await restartGate.StopAsync();
        await lost.StopAsync();
        if (core is IRaftEngine engine)
        {
            engine.End();
            await engine.StopAsync();
        }
    }

    private void UpdateAbstention()
    {
        if (core is IRaftEngine engine)
        {
            lock (gate)
            {
                engine.Abstain(isWithdrawn || restartGate.IsClosed);
            }

            return;
        }

        Post(() => Step(new RaftInput.Abstain(Volatile.Read(ref isWithdrawn) || restartGate.IsClosed)));
    }

    private TimeSpan Now() => environment.Time.GetElapsedTime(started);

    private Error? Enqueue(Proposal proposal)
    {
        bool ask;
        lock (gate)
        {
            if (CheckAvailable() is { } error)
            {
                return error;
            }

            if (openProposals >= options.MaxQueuedProposals)
            {
                return new Error(
                    ErrorCode.Overloaded,
                    $"the limit of {openProposals} pending metadata changes is reached; retry with backoff"
                );
            }

            openProposals++;
            proposal.Sequence = nextSequence++;
            arrived.Enqueue(proposal);
            ask = !isTurnScheduled;
            isTurnScheduled = true;
        }

        if (ask)
        {
            environment.Loop.Schedule(this);
        }

        return null;
    }

    /// <summary>Returns the error with which new requests are rejected, or null. The caller holds <c>gate</c>.</summary>
    private Error? CheckAvailable()
    {
        if (isClosing)
        {
            return new Error(ErrorCode.ShuttingDown, "the metadata log is closing");
        }

        return isFailed ? new Error(ErrorCode.StorageFailure, "the metadata log stopped after a disk failure; restart the node") : null;
    }

    /// <summary>Queues work for the loop. Returns false, and drops the work, if the log is closed.</summary>
    private bool Post(Action work)
    {
        bool ask;
        lock (gate)
        {
            if (isClosed)
            {
                return false;
            }

            posted.Enqueue(work);
            ask = !isTurnScheduled;
            isTurnScheduled = true;
        }

        if (ask)
        {
            environment.Loop.Schedule(this);
        }

        return true;
    }

    private void OnTimer() => Post(() => armedFor = TimeSpan.MaxValue);
}
