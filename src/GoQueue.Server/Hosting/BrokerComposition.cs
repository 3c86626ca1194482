using System.Diagnostics.Metrics;
using GoQueue.Broker;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Registration;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Platform;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Sqs;
using GoQueue.Server.Api.Tiering;
using GoQueue.Server.Api.Traces;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Observability;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Sqs.Sns.Relaying;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Assembles the production broker: storage, metadata log, clock and threads. Closes everything that it creates, in reverse order.
/// </summary>
internal static class BrokerComposition
{
    /// <summary>
    /// The number of threads that open partitions. They mostly wait for the disk; more threads do not open 10,000 partitions faster.
    /// </summary>
    private const int OpenerThreads = 16;

    private static readonly TimeSpan ServingTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Longer than <see cref="Broker.Replication.ReplicationOptions.HandoverTimeout"/>.</summary>
    private static readonly TimeSpan HandoverSpreadTimeout = TimeSpan.FromSeconds(2);

    /// <param name="claim">Held by the caller until the broker is closed.</param>
    public static BrokerFactory For(DataDirectoryClaim claim, ServerOptions options) =>
        (services, cancellationToken) => OpenAsync(claim, options, services, cancellationToken);

    private static async Task<RunningBroker> OpenAsync(
        DataDirectoryClaim claim,
        ServerOptions options,
        IServiceProvider services,
        CancellationToken cancellationToken
    )
    {
        TimeProvider time = services.GetRequiredService<NodeClocks>().Calls; // The broker corrects this clock itself.
        ILoggerFactory logging = services.GetRequiredService<ILoggerFactory>();
        Stack<Func<ValueTask>> closing = new();
        try
        {
            TurnThreads metadataLoop = Owned(new TurnThreads("metadata", 1), closing);
            TurnThreads metadataSnapshots = Owned(new TurnThreads("metadata-snapshot", 1), closing);
            TurnThreads committers = Owned(new TurnThreads("committer", options.Threads.Committers), closing);
            TurnThreads readers = Owned(new TurnThreads("reader", options.Threads.Readers), closing);
            TurnThreads openers = Owned(new TurnThreads("opener", OpenerThreads), closing);
            TurnThreads prober = Owned(new TurnThreads("disk-probe", 1), closing);
            IdleFiles idle = new(claim.Files, openers, time);
            closing.Push(idle.DisposeAsync);
            claim.Files.OnShortage = () => services.GetRequiredService<NodeShortages>().Record(Shortage.Handles);
            BrokerMetrics metrics = Owned(new BrokerMetrics(services.GetRequiredService<IMeterFactory>()), closing);

            DiskMonitor disk = services.GetRequiredService<DiskMonitor>();
            disk.Open(claim.Directory);
            await BackupComposition.RecoverAsync(claim, options, logging.CreateLogger("GoQueue.Broker"), cancellationToken);
            OpenedCluster cluster = await new ClusterComposition(claim, options, services, metadataLoop, metadataSnapshots).OpenAsync(
                closing,
                cancellationToken
            );
            (logging as RecordingLoggerFactory)?.TopicNames.Follow(() => cluster.Metadata.Image);
            services.GetRequiredService<NodeStatsCollector>().Join(cluster.Transport);
            services.GetRequiredService<TieringNodes>().Join(cluster.Transport);
            services.GetRequiredService<ProblemStartTimes>().Join(cluster.Transport);
            services.GetRequiredService<QuorumProgress>().Join(cluster.Transport, cluster.Metadata, cluster.Metadata);
            services.GetRequiredService<MetadataBarrier>().Join(cluster.Transport, cluster.Metadata);
            NodeSettings settings = services.GetRequiredService<NodeSettings>();
            settings.OnChange(() => claim.Files.SetLimit(FileDescriptorBudget.OfThisProcess(options.Http.MaxConnections).Files));
            settings.Apply(cluster.Metadata.Image); // before any component uses the settings
            ClusterComposition.StartLoop(stopping => settings.FollowAsync(cluster.Metadata, stopping), closing);
            ClusterComposition.StartLoop(stopping => disk.RunAsync(cluster.Transport, cluster.Metadata, stopping), closing);
            BrokerEnvironment environment = new()
            {
                Incarnation = claim.Identity.Incarnation,
                Committers = committers,
                Readers = readers,
                Openers = openers,
                Prober = prober,
                Time = services.GetRequiredService<NodeClocks>().Messages,
                Sessions = time,
                Agreed = services.GetRequiredService<AgreedTime>(),
                EarlyTimers = services.GetRequiredService<NodeClocks>().EarlyTimers,
                IsMachineBusy = new CpuLoad(TimeProvider.System, ProcFiles.ReadCpuTimes).IsBusy,
                NewId = Guid.NewGuid,
                Logger = logging.CreateLogger("GoQueue.Broker"),
                Metrics = metrics,
                Memory = services.GetRequiredService<MemoryBudget>(),
                Writing = services.GetRequiredService<WritingTenants>(),
                GroupMemoryExceeded = tenant => services.GetRequiredService<ShareRejections>().Record(Shortage.TenantGroupMemory, tenant),
                CursorsExceeded = tenant => services.GetRequiredService<ShareRejections>().Record(Shortage.TenantGroupPositions, tenant),
                Disk = disk.Space,
                FullPeers = () => disk.FullPeers,
                Peers = cluster.Transport,
                Backup = BackupComposition.Open(options, closing),
                ObjectStore = TieringComposition.Open(options.ObjectStore, cluster.Metadata.Image, services, closing),
                Quorum = cluster.Metadata,
            };
            ObserveStorage(metrics, claim, disk, options);
            NodeState state = services.GetRequiredService<NodeState>();
            ILogger log = logging.CreateLogger("GoQueue.Server");
            TraceOutputs outputs = new(options.Tracing, options.NodeId, metrics);
            closing.Push(() => new ValueTask(WaitUntilDeadlineAsync("the trace exporters", outputs.CloseAsync(), state, log)));
            // Keep the same broker options object, because runtime changes update it.
            options.Broker.Tracing = options.Broker.Tracing with { Exporters = outputs.All };
            state.StartupStep = NodeState.Recovering;
            BrokerNode node = await BrokerNode.OpenAsync(options.Broker, environment, claim.Directory, cluster.Metadata);
            state.StartupStep = NodeState.WaitingForQuorum;
            closing.Push(node.DisposeAsync);
            ElectionAudit elections = new(services.GetRequiredService<AuditLog>(), options.NodeId, cluster.Metadata);
            ClusterMember member = Join(
                node,
                cluster,
                environment with
                {
                    Time = time,
                    UncleanElections = elections.Record,
                },
                claim,
                options,
                services
            );
            closing.Push(() => CloseAsync(node, member, state));
            state.RestartWait = () => member.RestartWait;
            OpenConnections connections = services.GetRequiredService<OpenConnections>();
            ClusterComposition.StartLoop(
                stopping =>
                    WaitUntilDeadlineAsync("the quota exchange", node.ExchangeQuotasAsync(connections.CountHolders, stopping), state, log),
                closing
            );
            RedriveAudit audit = services.GetRequiredService<RedriveAudit>();
            Authorizer access = services.GetRequiredService<Authorizer>();
            ClusterComposition.StartLoop(
                stopping =>
                    WaitUntilDeadlineAsync("running redrives", node.RedriveAsync(audit.Ended, access.CheckRedrive, stopping), state, log),
                closing
            );
            RelayHost relays = services.GetRequiredService<RelayHost>();
            ClusterComposition.StartLoop(
                stopping => WaitUntilDeadlineAsync("relaying SNS topics", SnsRelays.RunAsync(node, relays, stopping), state, log),
                closing
            );
            AccessFreshness freshness = services.GetRequiredService<AccessFreshness>();
            ClusterComposition.StartLoop(freshness.Watch(cluster.Metadata), closing);
            await ServingAsync(member, node, cluster.Metadata, freshness, time, cancellationToken);
            ClusterComposition.StartLoop(node.MonitorAsync, closing); // compiling its first sample would delay readiness
            return new RunningBroker(node.Api, () => CloseAsync(closing))
            {
                Quorum = cluster.Metadata,
                Cluster = member.Requests,
                HasReachedQuorum = () => !member.Epoch.IsNone || cluster.Metadata.Status.Members.Count == 1,
                Unavailability = () => freshness.Check() is { } stale ? [.. member.Unavailability, stale.Detail] : member.Unavailability,
                IsBlockedByLeader = node.IsBlockedByLeader,
                PeerEndpoint = cluster.Transport.Endpoint,
                HandOverAsync = () => HandOverAsync(options.NodeId, cluster.Metadata, member, node, services),
            };
        }
        catch (Exception failure)
        {
            await CloseAsync(closing);
            if (failure is MetadataLogUnusableException)
            {
                throw new StartupException(ExitCodes.DataDirectoryRefused, failure.Message, failure);
            }

            throw;
        }
    }

    private static void ObserveStorage(BrokerMetrics metrics, DataDirectoryClaim claim, DiskMonitor disk, ServerOptions options)
    {
        metrics.Observe("goqueue.storage.open.files", null, "Open files in the data directory. The node closes unused files.", () =>
            claim.Files.Count
        );
        metrics.Observe("goqueue.storage.disk.free.bytes", "By", "Free space on the disk that holds the data directory.", () =>
            claim.Directory.AvailableBytes
        );
        metrics.Observe("goqueue.storage.disk.size.bytes", "By", "Total size of the disk that holds the data directory.", () =>
            new DriveInfo(options.DataDirectory).TotalSize
        );
        metrics.Observe("goqueue.storage.disk.reserve.bytes", "By", "Free disk space that publishes may not use.", () => disk.ReserveBytes);
        metrics.Observe("goqueue.storage.disk.full", null, "1 while the node rejects publishes because its disk is full.", () =>
            disk.Space.IsFull ? 1 : 0
        );
    }

    /// <summary>Registers the broker, which makes it eligible to lead; its partitions are open.</summary>
    private static ClusterMember Join(
        BrokerNode node,
        OpenedCluster cluster,
        BrokerEnvironment environment,
        DataDirectoryClaim claim,
        ServerOptions options,
        IServiceProvider services
    )
    {
        RegistrationOptions registration = new()
        {
            Incarnation = claim.Identity.Incarnation,
            Endpoints = NodeAddresses.Registered(options, services.GetRequiredService<BoundListeners>().Addresses, cluster.Self),
            Rack = options.Cluster.Rack,
            HeartbeatTimeout = options.Controller.FenceAfter / 6,
        };
        registration = registration with { StopTimeout = Shorter(registration.StopTimeout, options.ShutdownTimeout / 2) };
        ClusterMember member = ClusterMember.Start(
            options.NodeId,
            registration,
            options.Controller,
            environment,
            claim.Directory,
            cluster.Metadata,
            cluster.Metadata,
            cluster.Transport,
            node.Inspector
        );
        IdentityConflicts conflicts = cluster.Transport.Conflicts;
        services.GetRequiredService<NodeState>().IsWithdrawn = () => member.IsWithdrawn || member.IsLeftBehind || conflicts.IsDisplaced;
        OpenConnections connections = services.GetRequiredService<OpenConnections>();
        member.OnWithdrawal(CloseClients);
        conflicts.Displaced = () =>
        {
            if (!member.Epoch.IsNone) // before its registration, the node leads nothing
            {
                CloseClients();
            }
        };
        node.OnPartitionFailure(partition => _ = member.ReportFailureAsync(partition));
        cluster.Transport.OnLinkChange(change =>
        {
            if (change.State == PeerLinkState.Up)
            {
                node.RetryReplicationNow();
            }
        });
        return member;

        // The requests in flight would wait for the disk or a new leader until the clients time out.
        void CloseClients()
        {
            foreach (ClientConnection connection in connections.List().Where(static open => open.Listener != ListenerKind.Metrics))
            {
                connection.Close();
            }
        }
    }

    /// <summary>
    /// Waits until the broker is serving. On timeout, the node starts anyway and rejects the requests that it cannot serve yet.
    /// </summary>
    private static async Task ServingAsync(
        ClusterMember member,
        BrokerNode node,
        RaftMetadataLog metadata,
        AccessFreshness freshness,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource timeout = new(ServingTimeout, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await member.WaitUntilServingAsync(either.Token);
            await node.ReachedAsync(metadata.Image.Version).WaitAsync(either.Token); // wait until the partitions have applied it
            await freshness.WaitAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The partitions become available when they have leaders.
        }
    }

    /// <summary>Transfers leadership to other brokers. If none can lead, this node keeps serving until it stops.</summary>
    private static async Task HandOverAsync(
        NodeId self,
        RaftMetadataLog metadata,
        ClusterMember member,
        BrokerNode node,
        IServiceProvider services
    )
    {
        if (!metadata.Image.Brokers.Any(broker => broker.Node != self && broker.MayLead) || !await member.HandOverAsync())
        {
            return;
        }

        // Only the controller is known to have applied the elections. This node must commit its writes in flight, and the other nodes must
        // stop forwarding to it, before it closes its partitions and its peer port.
        using CancellationTokenSource timeout = new(HandoverSpreadTimeout, services.GetRequiredService<NodeClocks>().Calls);
        try
        {
            await metadata.ReadIndexAsync(timeout.Token);
            await node.ReachedAsync(metadata.Image.Version).WaitAsync(timeout.Token);
            await services.GetRequiredService<MetadataBarrier>().WaitAsync(metadata.Image).WaitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // The other nodes are slow, or are stopping too.
        }
    }

    /// <summary>Closes the partitions first, because the member records a clean shutdown only if they were fsynced.</summary>
    private static async ValueTask CloseAsync(BrokerNode node, ClusterMember member, NodeState state)
    {
        bool isFlushed = false;
        try
        {
            await (state.ClosingLogs = node.CloseAsync(state.ShutdownDeadline));
            isFlushed = node.IsClosedCleanly; // false if a partition's disk failed
        }
        finally
        {
            await member.CloseAsync(isFlushed);
        }
    }

    /// <summary>Waits for work that a shutdown may abandon when it runs out of time.</summary>
    private static async Task WaitUntilDeadlineAsync(string name, Task work, NodeState state, ILogger log)
    {
        try
        {
            await work.WaitAsync(state.ShutdownDeadline);
        }
        catch (OperationCanceledException) when (state.ShutdownDeadline.IsCancellationRequested)
        {
            Observability.Log.StopStepAbandoned(log, name);
        }
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static T Owned<T>(T resource, Stack<Func<ValueTask>> closing)
        where T : IDisposable
    {
        closing.Push(() =>
        {
            resource.Dispose();
            return ValueTask.CompletedTask;
        });
        return resource;
    }

    private static async Task CloseAsync(Stack<Func<ValueTask>> closing)
    {
        while (closing.TryPop(out Func<ValueTask>? close))
        {
            await close();
        }
    }
}
