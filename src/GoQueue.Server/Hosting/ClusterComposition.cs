using System.Diagnostics.Metrics;
using System.Net;
using GoQueue.Broker.Health;
using GoQueue.Consensus;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Hosting;

/// <summary>A node's peer transport, metadata log and advertised peer address.</summary>
internal sealed record OpenedCluster(PeerTransport Transport, RaftMetadataLog Metadata, Endpoint Self);

/// <summary>
/// Starts a node's cluster components in order: the peer port, formation (which waits for other nodes at first start), the metadata log,
/// and joining if the cluster formed without this disk. A standalone node does not wait.
/// </summary>
internal sealed class ClusterComposition(
    DataDirectoryClaim claim,
    ServerOptions options,
    IServiceProvider services,
    ITurnScheduler loop,
    ITurnScheduler background
)
{
    private const string MetadataDirectory = "metadata";
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider time = services.GetRequiredService<TimeProvider>();
    private readonly ILoggerFactory logging = services.GetRequiredService<ILoggerFactory>();
    private readonly RaftOptions raft = new()
    {
        ElectionTimeoutMin = options.ElectionTimeout,
        ElectionTimeoutMax = options.ElectionTimeout * 2,
        RestartWait = options.Controller.UnconfirmedWait,
    };

    /// <param name="closing">Receives the cleanup actions. The caller runs them in reverse order, even if this method fails.</param>
    public async Task<OpenedCluster> OpenAsync(Stack<Func<ValueTask>> closing, CancellationToken cancellationToken)
    {
        WrongClusterGuard.CheckStart(claim.Directory);
        FormationRecord? record = new FormationFile(claim.Directory).Load();
        CheckEngine(record);
        bool wasFormed = record?.IsDecided == true;
        string? formedAlone = record is null ? await Task.Run(FindClusterId, cancellationToken) : null;
        PeerMetrics metrics = new(services.GetRequiredService<IMeterFactory>());
        PeerPortGuard guard = services.GetRequiredService<PeerPortGuard>();
        PeerGate gate = guard.Open(claim.Directory, record, isNew: !wasFormed && formedAlone is null);
        StartLoop(guard.ReloadAsync, closing);
        string? clusterId = record?.IsDecided == true ? record.Genesis.ClusterId : formedAlone ?? options.Cluster.ClusterId;
        PeerTransport transport = new(
            TransportOptions(clusterId, gate) with
            {
                Formation = wasFormed ? record!.Proposal.Id : Guid.Empty,
            },
            time,
            logging
        )
        {
            Metrics = metrics,
            Conflicts = services.GetRequiredService<IdentityConflicts>(),
        };
        closing.Push(transport.DisposeAsync);
        await transport.StartAsync(cancellationToken);

        FormationEnvironment environment = FormationEnvironment(transport);
        ClusterFormation formation = new(FormationOptions(transport.Endpoint.Port, formedAlone), environment, claim.Directory);
        NodeState state = services.GetRequiredService<NodeState>();
        state.StartupStep = NodeState.Forming;
        record = await formation.RunAsync(cancellationToken);
        state.StartupStep = NodeState.Recovering;
        CheckEngine(record); // other nodes may be configured with a different engine
        transport.SetCluster(record.Genesis.ClusterId, record.Proposal.Id);
        transport.SetPeers([.. formation.Known, .. Addresses(record.Genesis)]);
        PeerRediscovery? moved = environment.Finder is { } finder ? new PeerRediscovery(finder, transport, time, environment.Logger) : null;
        StartLoop(moved is null ? null : stopping => moved.RunAsync(state.RequestRestart, stopping), closing);

        NodeId[] others =
        [
            .. Addresses(record.Genesis)
                .Concat(formation.Known)
                .Select(static peer => peer.Node)
                .Distinct()
                .Where(node => node != options.NodeId),
        ];
        PeerAddress[] discovered = [.. formation.Known];
        IEnumerable<PeerAddress> Contacts() => discovered.Concat(transport.Callers);
        RaftEnvironment raftSide = RaftEnvironment(transport) with
        {
            Contacts = () => Contacts().Select(static peer => peer.Node),
            IsRestart = wasFormed,
            QuorumAtStart = wasFormed ? await RestartQuery.DescribeQuorumAsync(transport, others, time, cancellationToken) : default,
        };

        // Reading the metadata blocks on disk I/O, and the listeners must stay responsive.
        RaftMetadataLog metadata = await Task.Run(() => OpenMetadata(record.Genesis, raftSide), cancellationToken);
        closing.Push(metadata.DisposeAsync);
        StartLoop(stopping => RestartIfDivergedAsync(metadata, state, stopping), closing);
        transport.IsMember = node => metadata.Status.Members.Any(one => one.Member.Node == node);
        state.StartupStep = NodeState.WaitingForQuorum;
        state.RestartWait = () => RestartWait.DescribeQuorum(metadata.Status, options.Controller) is { } wait ? [wait] : [];
        StartLoop(stopping => guard.WatchAsync(claim.Directory, transport, metadata, stopping), closing);
        ClusterJoining.Serve(transport, metadata, logging.CreateLogger("GoQueue.Formation"));

        Endpoint self = await SelfAsync(record.Genesis, formation, transport, moved, cancellationToken);
        QuorumMember member = new(options.NodeId, claim.Identity.Incarnation, self.Host, self.Port);
        if (record.Stage == FormationStage.Joining)
        {
            Func<IReadOnlyList<NodeId>> contacts = () =>
                [.. Addresses(record.Genesis).Concat(formation.Known).Select(peer => peer.Node).Distinct()];
            await ClusterJoining.JoinAsync(transport, member, contacts, time, logging.CreateLogger("GoQueue.Formation"), cancellationToken);
            formation.MarkJoined();
        }

        StartLoop(
            new PeerDirectory(
                transport,
                options.Cluster.Peers,
                record.Genesis,
                metadata,
                metadata,
                claim.Identity.Incarnation,
                Contacts,
                time
            ).RunAsync,
            closing
        );
        StartLoop(new MembershipCheck(transport, member, metadata, metadata, time).RunAsync, closing);
        bool isNew = !wasFormed && formedAlone is null && record.Stage == FormationStage.Formed;
        await NameClusterAsync(
            metadata,
            new FormClusterCommand(record.Genesis.ClusterId) { Level = isNew ? FormatLevel.Newest : FormatLevel.First },
            cancellationToken
        );
        if (metadata.Status.MissedUnconfirmedStart)
        {
            await metadata.ReadIndexAsync(cancellationToken); // the image begins at the last snapshot
        }

        StartLoop(stopping => WrongClusterGuard.WatchAsync(transport.Conflicts, metadata, claim.Directory, state, stopping), closing);
        ILogger storageLog = logging.CreateLogger("GoQueue.Storage");
        StartLoop(stopping => StartupFiles.RepairAsync(claim.Directory, metadata, storageLog, stopping), closing);
        return new OpenedCluster(transport, metadata, self);
    }

    /// <summary>Every component has acted on the lost changes, so the whole node restarts (docs/adr/0070).</summary>
    private static async Task RestartIfDivergedAsync(RaftMetadataLog metadata, NodeState state, CancellationToken stopping)
    {
        try
        {
            await metadata.Diverged.WaitAsync(stopping);
            state.RequestRestart();
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private PeerTransportOptions TransportOptions(string? clusterId, PeerGate gate) =>
        new()
        {
            Self = options.NodeId,
            Incarnation = claim.Identity.Incarnation,
            Listen = new IPEndPoint(options.Listeners.Bind, options.Listeners.PeerPort),
            ClusterId = clusterId,
            AdvertisedHost = NodeAddresses.Greeting(options)?.Host ?? string.Empty,
            AdvertisedPort = NodeAddresses.Greeting(options)?.Port ?? 0,
            Tls = options.Tls.Peer,
            Gate = gate,
            SilenceTimeout = options.Controller.FenceAfter / 3,
            HoldsLevel = options.Cluster.HoldsFormatLevel,
        };

    /// <param name="formedAlone">
    /// The ID of a single-node cluster whose directory predates the formation protocol. The cluster is kept, and other nodes join it.
    /// </param>
    private FormationOptions FormationOptions(int boundPort, string? formedAlone)
    {
        Endpoint? self = NodeAddresses.Peer(options, boundPort);
        bool isAlone = options.Cluster.IsAlone || formedAlone is not null;
        return new FormationOptions
        {
            Self = options.NodeId,
            Incarnation = claim.Identity.Incarnation,
            ClusterId = formedAlone ?? options.Cluster.ClusterId,
            // ADR 0027
            Engine = formedAlone is null
                ? options.Cluster.Engine ?? (isAlone ? MetadataEngine.Builtin : MetadataEngine.DotNext)
                : MetadataEngine.Builtin,
            Members = isAlone
                ? [new PeerAddress(options.NodeId, self?.Host ?? "localhost", self?.Port ?? boundPort)]
                : options.Cluster.Peers,
            ExpectedNodes = options.Cluster.ExpectedNodes,
            DiscoveryWait = TimeSpan.FromSeconds(3),
            Host = self?.Host ?? string.Empty,
            Port = self?.Port ?? 0,
        };
    }

    private FormationEnvironment FormationEnvironment(PeerTransport transport) =>
        new()
        {
            Transport = transport,
            Finder = options.Cluster.SeedDns is { } name
                ? new DnsPeerFinder(
                    name,
                    services.GetRequiredService<IHostResolver>(),
                    transport,
                    logging.CreateLogger("GoQueue.Formation")
                )
                : null,
            Time = time,
            NewId = Guid.NewGuid,
            Logger = logging.CreateLogger("GoQueue.Formation"),
        };

    private RaftEnvironment RaftEnvironment(IPeerTransport transport) =>
        new()
        {
            Node = options.NodeId,
            Incarnation = claim.Identity.Incarnation,
            Loop = loop,
            Background = background,
            Time = time,
            Peers = transport,
            EarlyTimers = services.GetRequiredService<NodeClocks>().EarlyTimers,
            Seed = Random.Shared.Next(),
            Logger = logging.CreateLogger("GoQueue.Metadata"),
            Meters = services.GetRequiredService<IMeterFactory>(),
        };

    private string? FindClusterId()
    {
        if (!claim.Directory.Exists(MetadataDirectory))
        {
            return null;
        }

        return RaftMetadataLog.FindClusterId(claim.Directory.Subdirectory(MetadataDirectory));
    }

    private RaftMetadataLog OpenMetadata(Genesis genesis, RaftEnvironment environment)
    {
        CheckFounderHasMetadata(genesis);
        ILogDirectory directory = claim.Directory.Subdirectory(MetadataDirectory);
        claim.Directory.Sync();
        return genesis.Engine == MetadataEngine.DotNext
            ? DotNextQuorum.Open(directory, genesis, raft, environment)
            : RaftMetadataLog.Open(directory, genesis, raft, environment);
    }

    /// <summary>
    /// Without its log, a node that formed the cluster alone knows of no other voter. It would elect itself and serve a second, empty
    /// cluster with the same ID. A node creates the partitions directory only after its metadata log.
    /// </summary>
    private void CheckFounderHasMetadata(Genesis genesis)
    {
        ILogDirectory data = claim.Directory;
        bool isFounder = genesis.Voters.Count == 1 && genesis.Voters[0].Incarnation == claim.Identity.Incarnation;
        if (!isFounder || !data.Exists("partitions"))
        {
            return;
        }

        if (!data.Exists(MetadataDirectory) || !data.Subdirectory(MetadataDirectory).List().Any(static entry => entry.IsDirectory))
        {
            throw new StartupException(
                ExitCodes.DataDirectoryRefused,
                $"the metadata log in {data.Path}/{MetadataDirectory} is missing. If the cluster has other nodes, start this node with "
                    + "an empty data directory and with --peers. Otherwise restore a backup. Nothing was changed."
            );
        }
    }

    /// <summary>Checks that the configured engine matches the cluster's. Different engines cannot elect a leader together.</summary>
    private void CheckEngine(FormationRecord? record)
    {
        if (record is not { IsDecided: true, Genesis.Engine: var stored } || options.Cluster.Engine is not { } wanted || stored == wanted)
        {
            return;
        }

        string has = OptionCatalog.NameOf(stored);
        string told = OptionCatalog.NameOf(wanted);
        throw new StartupException(
            ExitCodes.DataDirectoryRefused,
            $"the metadata quorum of cluster {record.Genesis.ClusterId} uses the engine {has}, but this node is configured with "
                + $"metadata.engine={told}. Start the node with metadata.engine={has}. "
                + $"To change the engine, stop all nodes and run 'goqueue cluster convert-metadata --to {told} DIR' "
                + "on each node's data directory. Nothing was changed."
        );
    }

    /// <summary>Returns this node's peer address from the configuration, else from discovery, else from the genesis.</summary>
    private async Task<Endpoint> SelfAsync(
        Genesis genesis,
        ClusterFormation formation,
        PeerTransport transport,
        PeerRediscovery? moved,
        CancellationToken cancellationToken
    )
    {
        if (NodeAddresses.Peer(options, transport.Endpoint.Port) is { } said)
        {
            return said;
        }

        PeerAddress? found = formation.Known.FirstOrDefault(peer => peer.Node == options.NodeId)
            ?? (moved is null ? null : await moved.FindSelfAsync(cancellationToken))
            ?? Addresses(genesis).FirstOrDefault(peer => peer.Node == options.NodeId);
        found ??= new(
            options.NodeId,
            NodeAddresses.HostFacing(options, [.. transport.Connected.Values, .. Addresses(genesis)]),
            transport.Endpoint.Port
        );
        moved?.Advertised = found;
        return new Endpoint(found.Host, found.Port);
    }

    private static IEnumerable<PeerAddress> Addresses(Genesis genesis) =>
        genesis.Voters.Concat(genesis.Learners).Select(member => new PeerAddress(member.Node, member.Host, member.Port));

    /// <summary>Runs a background loop until the <paramref name="closing"/> actions run.</summary>
    public static void StartLoop(Func<CancellationToken, Task>? loop, Stack<Func<ValueTask>> closing)
    {
        if (loop is null)
        {
            return;
        }

        CancellationTokenSource stopping = new();
        Task running = Task.Run(() => loop(stopping.Token), CancellationToken.None);
        closing.Push(async () =>
        {
            await stopping.CancelAsync();
            await running;
            stopping.Dispose();
        });
    }

    /// <summary>
    /// Writes the cluster ID as the first metadata entry. Every node proposes it, and the first proposal wins. Nodes that form a cluster
    /// run the same release.
    /// </summary>
    private async Task NameClusterAsync(RaftMetadataLog metadata, FormClusterCommand form, CancellationToken cancellationToken)
    {
        while (metadata.Image.ClusterId is null)
        {
            Result<MetadataOutcome> named = await metadata.ProposeAsync(form, cancellationToken);
            Error rejection = (named.IsOk ? named.Value.Error : named.Error) ?? default;
            if (rejection.Code != ErrorCode.None && !ErrorCodes.IsRetriable(rejection.Code))
            {
                throw new StartupException(ExitCodes.Failed, $"the cluster could not be formed: {rejection.Detail}");
            }

            if (rejection.Code != ErrorCode.None)
            {
                await Task.Delay(RetryEvery, time, cancellationToken);
            }
        }
    }
}
