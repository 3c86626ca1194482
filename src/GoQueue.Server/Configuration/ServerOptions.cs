using GoQueue.Broker;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Tracing;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;
using GoQueue.ObjectStores;
using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>The effective configuration of a node, built only from values that were validated individually and in combination.</summary>
internal sealed record ServerOptions
{
    /// <summary>The configured values and their sources.</summary>
    public required EffectiveConfiguration Given { get; init; }

    public required string DataDirectory { get; init; }

    public required NodeId NodeId { get; init; }

    public required ListenerOptions Listeners { get; init; }

    public required ClusterOptions Cluster { get; init; }

    public required HttpOptions Http { get; init; }

    public required GrpcLimits Grpc { get; init; }

    public required BrokerOptions Broker { get; init; }

    public ControllerOptions Controller { get; init; } = new();

    public required TimeSpan ElectionTimeout { get; init; }

    public required BrokerThreads Threads { get; init; }

    public required LoggingOptions Logging { get; init; }

    public AccessOptions Access { get; init; } = new();

    public ConsoleOptions Console { get; init; } = new();

    /// <summary>The store of tiered topics. Backups to other URLs use the same endpoint and credentials.</summary>
    public ObjectStoreOptions ObjectStore { get; init; } = new();

    public BackupOptions Backup { get; init; } = new();

    /// <summary>The URLs from which the host opens <see cref="BackupOptions.Locations"/>.</summary>
    public IReadOnlyList<string> BackupUrls { get; init; } = [];

    public required TracingOptions Tracing { get; init; }

    /// <summary>How long in-flight requests may take to finish during shutdown.</summary>
    public required TimeSpan ShutdownTimeout { get; init; }

    public required TlsOptions Tls { get; init; }

    public IReadOnlyList<SecretFile> SecretFiles { get; init; } = [];

    /// <summary>Null if <c>peer-auth.secret-file</c> is not set.</summary>
    public ClusterSecretFile? ClusterSecrets { get; init; }

    public required SqsOptions Sqs { get; init; }

    /// <summary>Null if <c>sqs.secret-file</c> is not set.</summary>
    public ClusterSecretFile? SqsSecrets { get; init; }

    /// <summary>The names and patterns of <c>http.allowed-hosts</c>.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    public TrustedProxies Proxies { get; init; } = TrustedProxies.None;

    /// <param name="tls">Loaded from the files that the values name.</param>
    public static ServerOptions Bind(EffectiveConfiguration values, TlsOptions tls)
    {
        ServerOptions options = BindFixed(values, tls);
        foreach (Option option in OptionCatalog.All.Where(static option => option.ChangesWhileRunning))
        {
            option.Put(options, values.TextOf(option));
        }

        return options;
    }

    /// <summary>Binds the options that cannot change at runtime.</summary>
    private static ServerOptions BindFixed(EffectiveConfiguration values, TlsOptions tls) =>
        new()
        {
            Given = values,
            Tls = tls,
            AllowedHosts = HostNames.TryParse(values.Get(NetworkAccessCatalog.AllowedHosts), out string[] hosts) ? hosts : [],
            Proxies = ProxyCatalog.Bind(values),
            Access = AccessCatalog.Bind(values),
            Sqs = SqsCatalog.Bind(values),
            Console = ConsoleCatalog.Bind(values),
            ObjectStore = TieringCatalog.Bind(values),
            Backup = BackupCatalog.Bind(values),
            BackupUrls = BackupCatalog.UrlsOf(values),
            DataDirectory = values.Get(OptionCatalog.Data),
            NodeId = new NodeId(values.Get(OptionCatalog.NodeId)),
            ShutdownTimeout = values.Get(OptionCatalog.ShutdownTimeout),
            Listeners = new ListenerOptions
            {
                Bind = values.Get(OptionCatalog.Bind),
                HttpPort = values.Get(OptionCatalog.HttpPort),
                GrpcPort = values.Get(OptionCatalog.GrpcPort),
                KafkaPort = values.Get(OptionCatalog.KafkaPort) is >= 0 and int kafka ? kafka : null,
                KafkaExternalPort = values.Get(KafkaOptionCatalog.ExternalPort) is >= 0 and int external ? external : null,
                SqsPort = values.Get(SqsCatalog.Port) is >= 0 and int sqs ? sqs : null,
                MetricsPort = values.Get(OptionCatalog.MetricsPort),
                PeerPort = values.Get(OptionCatalog.PeerPort),
            },
            Cluster = new ClusterOptions
            {
                Peers = ClusterTexts.TryPeers(values.Get(OptionCatalog.Peers), out IReadOnlyList<PeerAddress>? peers) ? peers : [],
                SeedDns = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.SeedDns), needsPort: true),
                SeedDnsServer = ClusterTexts.AddressOrNone(values.Get(OptionCatalog.SeedDnsServer)),
                ExpectedNodes = values.Get(OptionCatalog.ExpectedNodes),
                ClusterId = ClusterTexts.TextOrNone(values.Get(OptionCatalog.ClusterId)),
                Rack = ClusterTexts.TextOrNone(values.Get(OptionCatalog.Rack)),
                Engine = values.Get(OptionCatalog.Engine) switch
                {
                    EngineChoice.Builtin => MetadataEngine.Builtin,
                    EngineChoice.DotNext => MetadataEngine.DotNext,
                    _ => null,
                },
                HoldsFormatLevel = values.Get(OptionCatalog.HoldFormatLevel),
                AdvertisedPeer = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.AdvertisePeer), needsPort: false),
                AdvertisedHttp = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.AdvertiseHttp), needsPort: false),
                AdvertisedKafka = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.AdvertiseKafka), needsPort: false),
                AdvertisedKafkaExternal = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.AdvertiseKafkaExternal), needsPort: false),
                AdvertisedGrpc = ClusterTexts.EndpointOrNone(values.Get(OptionCatalog.AdvertiseGrpc), needsPort: false),
            },
            Http = new HttpOptions { MaxHeaderBytes = (int)values.Get(OptionCatalog.HttpMaxHeaders) },
            Grpc = new GrpcLimits
            {
                MaxMessageBytes = (int)values.Get(OptionCatalog.GrpcMaxMessage),
                MaxMetadataBytes = (int)values.Get(OptionCatalog.GrpcMaxMetadata),
                MaxCallsPerConnection = values.Get(OptionCatalog.GrpcMaxCalls),
                CallWindowBytes = (int)values.Get(OptionCatalog.GrpcCallWindow),
                ConnectionWindowBytes = (int)values.Get(OptionCatalog.GrpcConnectionWindow),
            },
            Broker = new BrokerOptions
            {
                Node = new NodeId(values.Get(OptionCatalog.NodeId)),
                MaxPendingBytesPerPartition = values.Get(OptionCatalog.StoragePendingBytes),
                MaxPendingBatchesPerPartition = values.Get(OptionCatalog.StoragePendingBatches),
                MaxGroupBytes = values.Get(OptionCatalog.StorageGroupBytes),
                TailCacheBytesPerPartition = values.Get(OptionCatalog.StorageTailCache),
                JournalMode = values.Get(JournalOptionCatalog.Mode),
                Journal = new()
                {
                    MaxBytes = values.Get(JournalOptionCatalog.MaxBytes),
                    BufferBytes = values.Get(JournalOptionCatalog.Buffer),
                },
                ProducerIdle = values.Get(OptionCatalog.ProducersIdle),
                KeptProducers = values.Get(OptionCatalog.KafkaPort) >= 0 ? BrokerOptions.KeptProducersForKafka : 0,
                MaintenanceInterval = values.Get(OptionCatalog.MaintenanceInterval),
                StrayReplicaDelay = values.Get(OptionCatalog.ReplicationStrayDelay),
                Forwarding = new ForwardingOptions
                {
                    MaxRequests = values.Get(OptionCatalog.ForwardingMaxRequests),
                    MaxBytes = values.Get(OptionCatalog.ForwardingMaxBytes),
                },
                Tracing = new TraceOptions { MaxBytes = values.Get(OptionCatalog.TracingMaxBytes) },
                Tiering = new TieringOptions { CacheBytes = values.Get(TieringCatalog.CacheBytes) },
                Groups = new GroupOptions { IdleRetention = values.Get(OptionCatalog.GroupsIdleRetention) },
                Transactions = new TransactionOptions
                {
                    Timeout = values.Get(TransactionOptionCatalog.Timeout),
                    MaxTimeout = values.Get(TransactionOptionCatalog.MaxTimeout),
                    SessionTimeout = values.Get(TransactionOptionCatalog.SessionTimeout),
                    IdleRetention = values.Get(TransactionOptionCatalog.IdleRetention),
                },
                Replication = new ReplicationOptions
                {
                    MaxShipments = values.Get(OptionCatalog.ReplicationMaxShipments),
                    ReassignmentBytesPerSecond = values.Get(OptionCatalog.ReassignmentRate),
                },
            },
            ElectionTimeout = values.Get(DiskOptionCatalog.ElectionTimeout),
            Controller = new ControllerOptions
            {
                FenceAfter = values.Get(DiskOptionCatalog.ElectionTimeout) * 10,
                PreferredLeaderInterval = values.Get(OptionCatalog.LeaderBalanceInterval),
                RestartWait = values.Get(DiskOptionCatalog.ReplicaRestartWait),
                UnconfirmedWait = values.Get(DiskOptionCatalog.VoterRestartWait),
                StallTimeout = values.Get(DiskOptionCatalog.StallTimeout),
            },
            Threads = new BrokerThreads
            {
                Committers = BrokerThreads.ResolveCommitters(values.Get(OptionCatalog.StorageCommitterThreads)),
                Readers = BrokerThreads.ResolveReaders(values.Get(OptionCatalog.StorageReaderThreads)),
            },
            Tracing = new TracingOptions
            {
                ToStandardOutput = values.Get(OptionCatalog.TracingStandardOutput),
                Collector = OptionCatalog.CollectorOf(values.Get(OptionCatalog.TracingCollector)),
                Protocol = values.Get(OptionCatalog.TracingProtocol),
            },
            Logging = new LoggingOptions { Format = values.Get(OptionCatalog.LogFormat) },
        };
}
