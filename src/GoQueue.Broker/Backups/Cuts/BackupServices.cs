using GoQueue.Broker.Controller;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The dependencies that the backups and restores of one node share.</summary>
internal sealed record BackupServices(
    BrokerOptions Options,
    BrokerEnvironment Environment,
    IMetadataLog Metadata,
    IPartitionRequests Routes,
    RestoreRequests Restores,
    PartitionTable Partitions
)
{
    /// <summary>Each concurrent copy can hold a range of 16 MiB. Together they use at most a quarter of the memory budget.</summary>
    private const int BudgetPerCopy = 64 << 20;

    private const int FooterCacheBytes = 8 << 20;

    public StoreClaims Claims { get; } =
        new(
            Environment,
            Metadata,
            () => Partitions.InOrder().Any(static loop => loop.Tier.Manifest.Last is not null),
            () => HeartbeatPeriodOf(Options, Environment)
        );

    /// <summary>The time between continuous backups; zero if there are none.</summary>
    public TimeSpan Interval =>
        Environment is { ObjectStore: not null, Backup: { } backup }
            ? TimeSpan.FromTicks(Math.Min(backup.Interval.Ticks, Options.Tiering.Interval.Ticks))
            : TimeSpan.Zero;

    public TimeSpan HeartbeatPeriod => HeartbeatPeriodOf(Options, Environment);

    /// <summary>A new cluster may be waiting for its restore, so it neither claims the store nor reports a conflict.</summary>
    public bool IsInUse => Metadata.Image is ({ TopicCount: > 0 } or { Backup: not null }) and { Role.IsStandby: false };

    public ClusterRole Role => Metadata.Image.Role;

    public IReadOnlyList<string> SharedOptions => Environment.Backup?.SharedOptions?.Invoke() ?? [];

    public byte Level => Metadata.Image.Level;

    public BackupLocations Locations { get; } = new(Environment);

    public TimeProvider Time => Environment.Time;

    /// <summary>The number of partitions that are copied concurrently.</summary>
    public int Concurrency => (int)Math.Clamp(Environment.Memory.MaxBytes / BudgetPerCopy, 1, Environment.Backup?.MaxConcurrency ?? 1);

    public bool CoversAllTopics =>
        Environment.Backup?.IncludesAllTopics ?? Metadata.Image.Backup?.CoversAllTopics ?? Level >= FeatureLevel.CompleteBackups;

    /// <summary>
    /// Stays true while the lease lapses, which a short pause can cause. It decides what the node keeps and reports. Work that changes a
    /// store or a node needs <see cref="ConfirmControllerAsync"/>.
    /// </summary>
    public bool IsController =>
        (Environment.Quorum?.Status is not { IsLeader: false } status || status.Leader == Options.Node) && Environment.IsClockVerified;

    public long Term => Environment.Quorum?.Status.Term ?? 0;

    /// <summary>A deliberate bug.</summary>
    public bool IgnoresCut => Options.Replication.Replica.Has(DeliberateBugs.IgnoreCut);

    /// <summary>Returns an image with everything that was committed before the call.</summary>
    public Task<MetadataImage> ReadMetadataAsync(CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(
            async () =>
                await BackupRequests.CheckClusterAsync(Environment, Metadata, cancellationToken) is { } error
                    ? throw new BackupException(error)
                    : Metadata.Image,
            Time,
            cancellationToken
        );

    /// <summary>Returns whether continuous backups contain the messages of a topic.</summary>
    public bool Covers(TopicImage topic) => topic.Settings.Tiered || CoversAllTopics;

    public Error UpgradeRequired() =>
        new(ErrorCode.PreconditionFailed, CommandLevel.UpgradeRequired(Metadata.Image, node => Environment.Peers?.LevelOf(node)).Detail);

    public RangeCache OpenFooters(BackupStore store, CancellationToken cancellationToken) =>
        new(new RangeStore(store.Objects), FooterCacheBytes, Environment.Memory, Time, Environment.Tasks, cancellationToken);

    /// <summary>Proposes the entries in as few commands as possible, so that they normally appear atomically.</summary>
    public async Task ImportAsync(IEnumerable<MetadataImage> entries, CancellationToken cancellationToken)
    {
        Queue<ReadOnlyMemory<byte>> waiting = new(entries.Select(entry => BackupEntries.Encode(entry, Metadata.Image.Level)));
        while (waiting.Count > 0)
        {
            List<ReadOnlyMemory<byte>> batch = [waiting.Dequeue()];
            int bytes = batch[0].Length;
            while (
                batch.Count < ImportCommand.MaxEntries
                && waiting.TryPeek(out ReadOnlyMemory<byte> next)
                && bytes + next.Length <= ImportCommand.MaxBytes
            )
            {
                bytes += next.Length;
                batch.Add(waiting.Dequeue());
            }

            await CheckControllerAsync(cancellationToken);
            (await Metadata.DecideAsync(new ImportCommand(batch), cancellationToken)).OrThrow();
        }
    }

    /// <summary>Fails if another command has changed the role first. Has no effect below format level 4.</summary>
    public async Task ChangeRoleAsync(ClusterRole next, CancellationToken cancellationToken)
    {
        Invariant.Check(!next.IsStandby || next.Source.Length > 0, "a standby has a source");
        Invariant.Check(
            next.Mode != ClusterMode.Promoting || next is { Cut.Length: > 0, MustFence: true },
            "a promotion has chosen its backup, and fences the primary"
        );
        await ImportAsync([BackupEntries.Of(next)], cancellationToken);
        BackupLog.RoleChanged(Environment.Logger, Role.Mode);
    }

    /// <summary>Changes the role of a new cluster, which any node can make passive meanwhile.</summary>
    public Task ChangeNewRoleAsync(ClusterMode mode, Func<ClusterRole, ClusterRole> change, CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(
            async () =>
            {
                await ChangeRoleAsync(change(RequireMode(ClusterMode.Active, ClusterMode.Passive, mode).Next(mode)), cancellationToken);
                return true;
            },
            Time,
            cancellationToken
        );

    public ClusterRole RequireMode(params ClusterMode[] modes) =>
        Role is var role && modes.Contains(role.Mode)
            ? role
            : throw new BackupException(
                ErrorCode.PreconditionFailed,
                role.Reason ?? "the cluster is not a standby, and is not being restored"
            );

    /// <summary>Returns whether this node may act as the controller. Without a lease, it asks a majority.</summary>
    public async Task<bool> ConfirmControllerAsync(CancellationToken cancellationToken) =>
        IsController
        && (
            Environment.Quorum is not { Status.IsLeader: false }
            || (await Environment.CatchUpAsync(cancellationToken) is null && IsController)
        );

    public async Task CheckControllerAsync(CancellationToken cancellationToken)
    {
        if (!await ConfirmControllerAsync(cancellationToken))
        {
            throw new BackupException(ErrorCode.MetadataUnavailable, "the controller has changed; run the command again");
        }
    }

    private static TimeSpan HeartbeatPeriodOf(BrokerOptions options, BrokerEnvironment environment) =>
        new[] { Heartbeat.LongestPeriod, options.Tiering.Interval, environment.Backup?.Interval ?? TimeSpan.Zero }
            .Where(static period => period > TimeSpan.Zero)
            .Min();
}
