using GoQueue.Broker;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Journaling;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Consensus;
using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Tenants;
using GoQueue.PlantedFaults;
using GoQueue.Replication;
using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.World;
using GoQueue.Sqs.Sns.Relaying;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;

namespace GoQueue.Simulation.Hosts;

/// <summary>How the nodes of one run are configured.</summary>
internal sealed record ClusterShape
{
    /// <summary>As agreed when the cluster was formed, before the run.</summary>
    public required Genesis Genesis { get; init; }

    public RaftOptions Raft { get; init; } = new();

    public ReplicationOptions Replication { get; init; } = new();

    public ControllerOptions Controller { get; init; } = new();

    /// <summary>Small ones make logs roll, and followers that were away take segments whole.</summary>
    public int MaxSegmentBytes { get; init; } = 1 << 30;

    public required JournalOptions Journal { get; init; }

    /// <summary>Null lets each start of a node choose a mode.</summary>
    public JournalMode? JournalMode { get; init; }

    /// <summary>Planted between the metadata log and everything that uses it.</summary>
    public MetadataFault MetadataFault { get; init; }

    /// <summary>Between two looks for what may be removed or compacted.</summary>
    public TimeSpan MaintenanceInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Short enough that logs get marks, longer than any retry.</summary>
    public required TimeSpan ProducerIdle { get; init; }

    public GroupOptions Groups { get; init; } = new();

    /// <summary>Whether the CPUs count as busy. Small transactions linger only then.</summary>
    public required Func<bool> IsMachineBusy { get; init; }

    /// <summary>What every node does wrong before its clients.</summary>
    public PlantedFault Fault { get; init; }

    public IsolationBug IsolationBug { get; init; }

    /// <summary>Whether the nodes run redrive jobs.</summary>
    public bool RunsRedrives { get; init; }

    /// <summary>Whether the nodes relay the logs of SNS topics.</summary>
    public bool RunsRelays { get; init; }

    /// <summary>Whether the nodes exchange their quota usage and record the monitoring history.</summary>
    public bool RunsMonitoring { get; init; }

    public IObjectStore? ObjectStore { get; init; }

    public BackupOptions? Backup { get; init; }

    public TieringOptions Tiering { get; init; } = new();
}

/// <summary>A whole node: metadata quorum, controller, partitions, replication; composed as the server does it.</summary>
internal sealed class ClusterBroker(NodeLaunch launch, ClusterShape shape) : INodeProgram
{
    private readonly ProcessMeters meters = new();
    private RaftMetadataLog? metadata;
    private IMetadataLog? used;
    private BrokerNode? node;
    private IPartitionRequests? partitions;
    private IGroupRequests? groups;
    private IDelayedRequests? delayed;
    private ClusterMember? member;
    private readonly CancellationTokenSource stopping = new();

    public bool IsServing => member is not null;

    public ITopicRequests Topics => node!.Api.Topics;

    public IPartitionRequests Partitions => partitions!;

    public IProducerRequests Producers => node!.Api.Producers;

    public IGroupRequests Groups => groups!;

    public IDelayedRequests Delayed => delayed!;

    public IScheduleRequests Schedules => FaultyLists.Around(node!.Api.Schedules, shape.IsolationBug);

    public ITransactionRequests Transactions => node!.Api.Transactions;

    public ILocalReplicas LocalReplicas => node!.Api.LocalReplicas;

    public IClusterRequests Cluster => member!.Requests;

    /// <summary>Why the server would not be ready, apart from replicas that catch up after a start.</summary>
    public IReadOnlyList<string> Unavailability =>
        Image!.TryGetBroker(launch.Host.Node, out BrokerImage? self) && !self.IsFenced && self.Epoch == Registration
            ? member!.Unavailability
            : [.. member!.Unavailability, $"{launch.Host.Node} is fenced"];

    public IMetadataQuorum? Quorum => metadata;

    /// <summary>Changes of the metadata that this node asked for and that are not decided yet.</summary>
    public int OpenProposals => metadata?.OpenProposals ?? 0;

    public BrokerNode? Broker => node;

    public AgreedTime Agreed { get; } = new();

    /// <summary>Under which this process is registered; none before.</summary>
    public BrokerEpoch Registration => member?.Epoch ?? BrokerEpoch.None;

    /// <summary>Where two nodes are to take themselves for a leader, that is to be seen by what they do, not by the images.</summary>
    public MetadataImage? Image => shape.MetadataFault == MetadataFault.SecondLeader ? metadata?.Image : used?.Image;

    public async Task StartAsync()
    {
        ILogDirectory directory = launch.Data.Subdirectory("metadata");
        launch.Data.Sync();
        RaftEnvironment raftSide = new()
        {
            Node = launch.Host.Node,
            Incarnation = launch.Host.Incarnation,
            Loop = launch.Process.Turns,
            Background = launch.Process.Turns,
            Time = launch.Process.Time,
            Peers = launch.Hosts.Count > 1 ? launch.Peers : null,
            Seed = launch.Random.Below(int.MaxValue),
            Logger = new ProcessLogger(launch.Process),
            Meters = null,
        };
        try
        {
            metadata = RaftMetadataLog.Open(directory, shape.Genesis, shape.Raft, raftSide);
        }
        catch (MetadataLogUnusableException) when (launch.Host.IsDamaged)
        {
            // The runbook's step for a corrupt metadata log.
            launch.Data.DeleteSubdirectory("metadata");
            metadata = RaftMetadataLog.Open(launch.Data.Subdirectory("metadata"), shape.Genesis, shape.Raft, raftSide);
            launch.Data.Sync();
        }

        used = shape.MetadataFault == MetadataFault.None ? metadata : new FaultyMetadata(metadata, shape.MetadataFault, launch.Host.Node);
        ClusterJoining.Serve(launch.Peers, metadata, raftSide.Logger);
        launch.Peers.SetPeers([.. launch.Hosts.Select(host => SimulatedNetwork.AddressOf(host.Node, host.Index))]);
        await JoinAsync(raftSide.Logger);
        while (launch.Peers.HoldsLevel(launch.Host.Node) && metadata.Image.ClusterId is null)
        {
            await metadata.ProposeAsync(new FormClusterCommand(shape.Genesis.ClusterId) { Level = SimulatedUpgrade.HeldLevel }, default);
            await Task.Delay(TimeSpan.FromMilliseconds(20), launch.Process.Time);
        }

        BrokerEnvironment brokerSide = new()
        {
            Incarnation = launch.Host.Incarnation,
            Committers = launch.Process.Turns,
            Readers = launch.Process.Turns,
            Prober = launch.Process.Turns,
            Time = launch.Process.Time,
            NewId = launch.Random.NextGuid,
            Logger = new ProcessLogger(launch.Process),
            Metrics = new BrokerMetrics(meters),
            Peers = launch.Hosts.Count > 1 ? launch.Peers : null,
            Quorum = metadata,
            Agreed = Agreed,
            Disk = launch.Host.Space,
            FullPeers = FindFullPeers,
            IsMachineBusy = shape.IsMachineBusy,

            // Tiny pools make a short run move entries to files, merge ranges and omit Bloom filters.
            Memory =
                launch.Process.Loop.Seed % 3 == 2
                    ? new(long.MaxValue, static () => 0)
                    {
                        Pending = new(8 << 10),
                        Ranges = new(8 << 10),
                        Filters = new(2 << 10),
                    }
                    : MemoryBudget.Unlimited,
            ObjectStore = shape.ObjectStore,
            Backup = shape.Backup,
        };
        BrokerOptions options = new()
        {
            Node = launch.Host.Node,
            TailCacheBytesPerPartition = Math.Min(1 << 20, shape.MaxSegmentBytes / 2),
            MaxSegmentBytes = shape.MaxSegmentBytes,
            JournalMode = shape.JournalMode ?? SimulatedJournal.DrawMode(launch),
            Journal = shape.Journal,
            MaintenanceInterval = shape.MaintenanceInterval,
            ProducerIdle = shape.ProducerIdle,
            Replication = shape.Replication,
            Groups = shape.Groups,
            Tiering = shape.Tiering,
            Forwarding = shape.IsolationBug == IsolationBug.WaitForOutages ? new() { LeaderWait = TimeSpan.FromMinutes(1) } : new(),
        };
        node = await BrokerNode.OpenAsync(options, brokerSide, launch.Data, used);
        FaultSource fault = new(
            shape.Fault,
            new SeededStream(launch.Process.Loop.Seed, $"fault-{launch.Host.Index}-life-{launch.Host.Boots}").AsRandom(),
            launch.Process.Time
        );
        partitions = fault.Around(node.Api.Partitions);
        groups = fault.Around(node.Api.Groups);
        delayed = fault.Around(node.Api.Delayed);
        Endpoint here = new(launch.Host.HostName, launch.Host.Index + 1);
        RegistrationOptions registration = new()
        {
            Incarnation = launch.Host.Incarnation,
            Endpoints = new BrokerEndpoints(here, here, here),
        };
        member = ClusterMember.Start(
            launch.Host.Node,
            registration,
            shape.Controller,
            brokerSide,
            launch.Data,
            used,
            metadata,
            launch.Peers,
            node.Inspector
        );
        node.OnPartitionFailure(partition => _ = member.ReportFailureAsync(partition));
        BrokerNode opened = node;
        if (shape.RunsRedrives)
        {
            _ = opened.RedriveAsync(static _ => { }, stopping.Token);
        }

        if (shape.RunsRelays)
        {
            _ = SnsRelays.RunAsync(opened, new RelayHost(launch.Process.Time), stopping.Token);
        }

        if (shape.IsolationBug == IsolationBug.RotateController)
        {
            _ = RotateControllerAsync();
        }

        if (shape.RunsMonitoring)
        {
            _ = opened.ExchangeQuotasAsync(static () => new Dictionary<QuotaSubject, int>(), stopping.Token);
            _ = opened.MonitorAsync(stopping.Token);
        }

        launch.Peers.OnLinkChange(change =>
        {
            if (change.State == PeerLinkState.Up)
            {
                opened.RetryReplicationNow();
            }
        });
    }

    /// <summary>In the order of the server: leaderships first, then the partitions, then what vouches for them.</summary>
    public async Task StopAsync()
    {
        stopping.Cancel();
        if (metadata!.Image.Brokers.Any(broker => broker.Node != launch.Host.Node && broker.MayLead))
        {
            await member!.HandOverAsync();
        }

        bool isFlushed = false;
        try
        {
            await node!.CloseAsync();
            isFlushed = node.IsClosedCleanly;
        }
        finally
        {
            await member!.CloseAsync(isFlushed);
            await metadata.DisposeAsync();
        }
    }

    public ClusterHealth Health() =>
        shape.IsolationBug == IsolationBug.HideNodeProblems ? Cluster.Health() with { NodeProblems = [] } : Cluster.Health();

    public void Forget() => meters.Dispose();

    private async Task RotateControllerAsync()
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(20), launch.Process.Time);
            await metadata!.TransferLeadershipAsync(launch.Host.Node, default);
        }
    }

    private NodeList FindFullPeers() =>
        launch.Hosts.Any(static host => host.Space.IsFull)
            ? NodeList.From(launch.Hosts.Where(host => host != launch.Host && host.Space.IsFull).Select(static host => host.Node))
            : NodeList.Empty;

    /// <summary>A disk that the genesis does not name asks to be taken in, once.</summary>
    private async Task JoinAsync(Microsoft.Extensions.Logging.ILogger log)
    {
        SimulatedHost host = launch.Host;
        if (
            host.HasJoined
            || shape
                .Genesis.Voters.Concat(shape.Genesis.Learners)
                .Any(known => known.Node == host.Node && known.Incarnation == host.Incarnation)
        )
        {
            return;
        }

        Guid disk = host.Incarnation;
        NodeId[] contacts = [.. launch.Hosts.Where(other => other != host).Select(other => other.Node)];
        QuorumMember self = new(host.Node, disk, "sim", host.Index + 1);
        await ClusterJoining.JoinAsync(launch.Peers, self, () => contacts, launch.Process.Time, log, CancellationToken.None);
        host.HasJoined |= host.Incarnation == disk;
    }
}
