using GoQueue.Broker.Backups.Standby;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Reports the state of the object store and of the continuous backup, for cluster health and metrics. Thread-safe.</summary>
public sealed class BackupMonitor
{
    internal const string Unknown = "the state of the backups is unknown, because the controller has not reported it";

    /// <summary>A failure makes the cluster unhealthy once the newest complete backup is this many intervals old.</summary>
    private const int ToleratedIntervals = 3;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ControllerWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private readonly BackupServices services;
    private readonly ContinuousBackup continuous;
    private readonly StoreWatch watch;
    private readonly StandbyLoops standby;

    internal BackupMonitor(BackupServices services, ContinuousBackup continuous, StoreWatch watch, StandbyLoops standby)
    {
        this.services = services;
        this.continuous = continuous;
        this.watch = watch;
        this.standby = standby;
        services.Environment.Peers?.OnCall(PeerMessageKind.BackupStatus, (_, _) => new(new PeerReply(Describe().Encode())));
        RegisterMetrics(services.Environment.Metrics);
    }

    /// <summary>The time between continuous backups; zero if there are none.</summary>
    public TimeSpan Interval => services.Interval;

    /// <summary>Why the cluster accepts no changes from clients, or may not accept them; null if it is active.</summary>
    /// <remarks>Reads the role last, because the cluster can become passive between the two reads.</remarks>
    public string? InactiveReason => standby.IsRoleKnown ? services.Role.Reason : "the new cluster has not read its store yet";

    private bool TakesBackups => services.Role is { IsStandby: false, Mode: not ClusterMode.Superseded };

    private BackupHealth Health => services.IsController ? continuous.Health : BackupHealth.Unknown;

    private string? StoreProblem =>
        services.Environment.ObjectStore is null && services.Metadata.Image.Topics.Any(static topic => topic.Settings.Tiered)
            ? "the cluster has tiered topics, but tiering.url is not set on this node"
            : watch.Problem;

    /// <summary>Returns the lag of a standby that has copied a backup; otherwise null.</summary>
    public long? LagMillisOf(BackupStatus status) =>
        services.Role.IsStandby && status.CompleteAt.Value > 0
            ? Math.Max(0, UnixMillis.From(services.Time).Value - status.CompleteAt.Value)
            : null;

    /// <summary>Returns the names of the topics whose messages continuous backups do not contain.</summary>
    public IEnumerable<string> OmittedTopics(BackupStatus status) =>
        services.Metadata.Image.Topics.Where(topic => status.OmitsLocalTopics && !topic.Settings.Tiered).Select(static topic => topic.Name);

    /// <summary>Returns why this node cannot use its tiering store, or null. Reads from the store.</summary>
    public Task<string?> CheckStoreAsync(CancellationToken cancellationToken) => watch.CheckAsync(cancellationToken);

    /// <summary>Describes a tiered range of this node's partitions that the store lacks, or returns null. Reads from the store.</summary>
    public Task<string?> CheckRangesAsync(CancellationToken cancellationToken) => watch.Ranges.FindMissingAsync(cancellationToken);

    /// <summary>As <see cref="GetStatusAsync"/>, but waits up to 10 seconds for a controller that is changing or slow.</summary>
    public async Task<BackupStatus> WaitForStatusAsync(CancellationToken cancellationToken)
    {
        long started = services.Time.GetTimestamp();
        while (true)
        {
            BackupStatus status = await GetStatusAsync(cancellationToken);
            if (
                !status.Problems.Concat(status.Warnings).Contains(Unknown, StringComparer.Ordinal)
                || services.Time.GetElapsedTime(started) >= ControllerWait
            )
            {
                return status;
            }

            await Task.Delay(Poll, services.Time, cancellationToken);
        }
    }

    /// <summary>Combines the reports of the nodes that respond within a second.</summary>
    public async Task<BackupStatus> GetStatusAsync(CancellationToken cancellationToken)
    {
        bool usesStore =
            services.Environment.ObjectStore is not null || services.Metadata.Image is { Backup: not null } or { Role.Revision: > 0 };
        NodeId[] others =
        [
            .. from broker in services.Metadata.Image.Brokers
            where !broker.IsFenced && broker.Node != services.Options.Node && usesStore
            select broker.Node,
        ];
        BackupStatus?[] reports = new BackupStatus?[others.Length];
        await TaskWaiting.AllAsync(others.Select(async (node, i) => reports[i] = await QueryAsync(node, cancellationToken)));
        BackupStatus[] all = [Describe(), .. reports.OfType<BackupStatus>()];
        UnixMillis completeAt = all.Max(static one => one.CompleteAt);
        if (completeAt.Value == 0 && Array.TrueForAll(all, static one => one.Problems.Count == 0))
        {
            // The controller of a standby always reports a copy or a problem.
            NodeId? controller = services.Environment.Quorum?.Status.Leader;
            bool hasReported = services.IsController || others.Where((node, i) => node == controller && reports[i] is not null).Any();
            all =
                services.Role.IsStandby ? [.. all, new BackupStatus { Problems = [Unknown] }]
                : !hasReported
                && services is { Level: >= FeatureLevel.BackupStatus, Metadata.Image.Backup: not null, Environment.ObjectStore: not null }
                    ? [.. all, new BackupStatus { Warnings = [Unknown] }]
                : all;
        }

        // A controller that takes backups reports their delay itself.
        bool hasStopped =
            TakesBackups
            && AgeOf(completeAt) > (ToleratedIntervals * Interval).TotalSeconds + Heartbeat.LongestPeriod.TotalSeconds
            && Array.TrueForAll(all, static one => !one.Problems.Concat(one.Warnings).Any());
        return new BackupStatus
        {
            CompleteAt = completeAt,
            VerifiedAt = all.Max(static one => one.VerifiedAt),
            Problems = hasStopped
                ? [$"the newest backup is {AgeOf(completeAt)} s old, and none has failed; check backup.interval on the controller"]
                : [.. all.SelectMany(static one => one.Problems)],
            Warnings = [.. all.SelectMany(static one => one.Warnings)],
            DamagedBackups = [.. all.SelectMany(static one => one.DamagedBackups)],
            OmitsLocalTopics = Array.Exists(all, static one => one.OmitsLocalTopics),
        };
    }

    private async Task<BackupStatus?> QueryAsync(NodeId node, CancellationToken cancellationToken)
    {
        if (services.Environment.Peers is not { } peers || services.Level < FeatureLevel.BackupStatus)
        {
            return null;
        }

        Result<SharedBuffer> response = await peers.CallAsync(
            node,
            PeerMessageKind.BackupStatus,
            PeerChannel.Bulk,
            SharedBuffer.CopyOf([0]),
            CallTimeout,
            cancellationToken
        );
        using SharedBuffer? bytes = response.IsOk ? response.Value : null;
        return bytes is null ? null : BackupStatus.Read(bytes.Span);
    }

    private BackupStatus Describe()
    {
        BackupHealth health = Health;
        (List<string> problems, List<string> warnings) = ([], []);
        if (services.IsController)
        {
            standby.Describe(problems, warnings);
        }

        bool isStale = Interval > TimeSpan.Zero && TakesBackups && AgeOf(health.CompleteAt) > ToleratedIntervals * Interval.TotalSeconds;
        bool ownsStore = services.Role.Mode != ClusterMode.Superseded;
        if (ownsStore && StoreProblem is { } problem)
        {
            problems.Add($"node {services.Options.Node} cannot use the object store: {problem}");
        }

        if (watch.Ranges.Problem is { } unreadable)
        {
            problems.Add($"node {services.Options.Node} cannot read {unreadable}");
        }

        if (health.Failure is { } failure && failure != watch.Problem)
        {
            (isStale ? problems : warnings).Add($"the last continuous backup failed: {failure}");
        }
        else if (isStale && health is { Failure: null, Outdated: [] })
        {
            warnings.Add("the continuous backup takes longer than three times backup.interval");
        }

        if (health.Outdated is [string first, ..])
        {
            (isStale ? problems : warnings).Add($"the newest backup is incomplete, for example: {first}");
        }

        if (health.Damage is [{ Text: var example }, ..])
        {
            problems.Add($"the newest backup is damaged; `goqueue backup verify` lists all damage, such as {example}");
        }
        else if (health.DamagedBackups.Length > 0)
        {
            warnings.Add($"{health.DamagedBackups.Length} of the older backups cannot be restored in full; see `goqueue backup verify`");
        }

        if (health.CollectionFailure is { } reason)
        {
            warnings.Add($"the objects of old backups are not being deleted: {reason}");
        }

        return new BackupStatus
        {
            CompleteAt = health.IntactAt,
            VerifiedAt = health.VerifiedAt,
            Problems = problems,
            Warnings = warnings,
            DamagedBackups = health.DamagedBackups,
            OmitsLocalTopics = Interval > TimeSpan.Zero && !services.CoversAllTopics,
        };
    }

    /// <summary>Returns the age in seconds. Without such a backup, counts from this controller's first attempt.</summary>
    private long AgeOf(UnixMillis backup) =>
        Interval > TimeSpan.Zero && (backup.Value > 0 ? backup : Health.Since) is { Value: > 0 } time
            ? Math.Max(0, UnixMillis.From(services.Time).Value - time.Value) / 1000
            : 0;

    private void RegisterMetrics(BrokerMetrics metrics)
    {
        metrics.Observe(
            "goqueue.backup.age",
            "s",
            "Age of the newest complete continuous backup. Only the controller reports more than 0.",
            () => AgeOf(Health.IntactAt)
        );
        metrics.Observe(
            "goqueue.backup.verified.age",
            "s",
            "Age of the newest verified backup. Only the controller reports more than 0.",
            () => services.Environment.Backup?.VerifyInterval > TimeSpan.Zero ? AgeOf(Health.VerifiedAt) : 0
        );
        metrics.Observe("goqueue.backup.damaged", null, "Listed continuous backups that are known to be damaged.", () =>
            Health.DamagedBackups.Length
        );
        metrics.Observe("goqueue.backup.interval", "s", "Time between continuous backups; 0 if they are disabled.", () =>
            (long)Math.Ceiling(Interval.TotalSeconds)
        );
        metrics.Observe(
            "goqueue.standby.lag",
            "s",
            "Age of the newest backup that a standby has copied. Only its controller reports more than 0.",
            () => (long)Math.Ceiling(standby.Lag.TotalSeconds)
        );
        metrics.Observe("goqueue.backup.frozen", null, "1 on the controller while the cluster is frozen.", () =>
            services is { IsController: true, Role.IsFrozen: true } ? 1 : 0
        );
        metrics.ObserveCount("goqueue.backup.failures", "Continuous backups that failed.", () => continuous.Failures);
        metrics.Observe(
            "goqueue.tiering.store.unusable",
            null,
            "1 if this node cannot reach the object store or may not write to it.",
            () => StoreProblem is null ? 0 : 1
        );
    }
}
