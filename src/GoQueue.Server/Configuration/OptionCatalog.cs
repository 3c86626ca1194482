using System.Net;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Observability;

namespace GoQueue.Server.Configuration;

/// <summary>
/// Every option of the server, in the order in which they are documented and printed. To add one: declare it here, list it in
/// <see cref="All"/>, and bind it in <see cref="ServerOptions.Bind"/>, or say here with <see cref="Option{T}.WhileRunning"/> where it goes when it may change
/// while the node runs. A test checks the reference page.
/// No option holds a secret: it names the file that does, so that values may be shown, logged and attached to reports.
/// </summary>
internal static class OptionCatalog
{
    public static readonly Option<string> Data = OptionKinds.Text("data", "goqueue-data", "a directory path", static text => text.Trim().Length > 0,
        "Data directory; made when missing, readable by its owner only. A relative path starts at the working directory.");

    public static readonly Option<string> NodeId = OptionKinds.Text("node-id", "node-1", "1 to 64 of A-Z a-z 0-9 . _ -", IsNodeId,
        "Name of this node in its cluster. Written into the data directory at the first start, which then belongs to that node.");

    public static readonly Option<IPAddress> Bind = OptionKinds.Address("bind", "127.0.0.1",
        "Address of all listeners. Anything but loopback needs auth.enabled, or else insecure-public.");

    public static readonly Option<int> HttpPort = OptionKinds.Port("http-port", 8080, "REST, health and documentation; HTTP/1.1, with TLS also HTTP/2.");

    public static readonly Option<int> GrpcPort = OptionKinds.Port("grpc-port", 9000, "gRPC; HTTP/2.");

    public static readonly Option<int> KafkaPort = OptionKinds.PortOrNone("kafka-port", "Kafka clients; their usual port is 9092. On every node of a cluster or on none.");

    public static readonly Option<int> MetricsPort = OptionKinds.Port("metrics-port", 9090, "Metrics, on a listener of their own so that they can be kept inside.");

    public static readonly Option<int> PeerPort = OptionKinds.Port("peer-port", 7000, "Port for other nodes. Also open on a single node, so that others can join it later.");

    public static readonly Option<string> Peers = OptionKinds.Text("peers", ClusterTexts.None, "none, or n1=host:port,n2=host:port,... with every node once",
        static text => ClusterTexts.TryPeers(text, out _),
        "The nodes that form the cluster, with their peer ports. All must have the same list; the cluster forms when all of them are there. Later it only helps to find them. A node that is not in the list joins their cluster.");

    public static readonly Option<string> SeedDns = OptionKinds.Text("seed-dns", ClusterTexts.None, "none, or name:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.TryEndpoint(text, needsPort: true, out _),
        "Instead of peers: a DNS name under which the nodes are found, by SRV records, at their ports or else this one, or by addresses with this port. Resolved until the cluster is formed, and later while a node is missing.");

    public static readonly Option<string> SeedDnsServer = OptionKinds.Text("seed-dns-server", ClusterTexts.None, "none, or address:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.AddressOrNone(text) is not null,
        "With seed-dns: the name server that is asked, over UDP, for everything (one of Consul, for example). Without it the operating system and its name servers are.");

    public static readonly Option<int> ExpectedNodes = OptionKinds.Number("expected-nodes", 3, 1, 100, "nodes",
        "With seed-dns: the cluster forms when so many are there. More than half of the nodes that may show up before that, else two clusters could form.");

    public static readonly Option<string> ClusterId = OptionKinds.Text("cluster-id", ClusterTexts.None, "none, or 1 to 64 of A-Z a-z 0-9 . _ -",
        static text => ClusterTexts.IsNone(text) || ClusterName.Validate(text, "cluster id") is null,
        "Keeps nodes of different clusters apart from the first start on. Without it one is drawn when the cluster forms.");

    public static readonly Option<EngineChoice> Engine = OptionKinds.Choice("metadata.engine", EngineChoice.Auto,
        "Which Raft carries the metadata quorum: GoQueue's own (builtin), or that of DotNext. Fixed when the cluster forms: auto is what the cluster has, dotnext for a new one, and builtin for a node that starts alone. goqueue cluster convert-metadata changes a stopped one.");

    public static readonly Option<string> Rack = OptionKinds.Text("rack", ClusterTexts.None, "none, or 1 to 64 of A-Z a-z 0-9 . _ -",
        static text => ClusterTexts.IsNone(text) || ClusterName.Validate(text, "rack") is null,
        "Where the node stands: replicas of a partition are placed in different racks as far as possible, and readers may name theirs.");

    public static readonly Option<bool> InsecurePublic = OptionKinds.Switch("insecure-public",
        "Allows a bind address that is not loopback although nobody is asked who they are (auth.enabled). Only behind something that does ask.");

    public static readonly Option<LogFormat> LogFormat = OptionKinds.Choice("log-format", Observability.LogFormat.Text,
        "Log lines on standard error: text for people, json (one object a line) for machines.");

    public static readonly Option<LogLevel> LogLevel = OptionKinds.Choice("log-level", Microsoft.Extensions.Logging.LogLevel.Information,
        "Least important level that is logged. Debug logs every batch, trace every record: both slow the node down.")
        .WhileRunning(static (options, value) => options.Logging.Level = value);

    public static readonly Option<TimeSpan> ShutdownTimeout = OptionKinds.Duration("shutdown-timeout", "8s", "1s", "10m",
        "How long a stop may take after SIGTERM or SIGINT: handing over to other nodes, finishing what is under way, closing the logs. Requests are cut when three quarters of it are over. docker stop grants 10 s before it kills; where more is granted, as the 30 s of Kubernetes, give two seconds less than that.");

    public static readonly Option<int> HttpMaxConnections = OptionKinds.Number("http.max-connections", 10_000, 1, 1_000_000, "connections",
        "Open connections of all listeners together; one more is told so and closed. An idle one costs about 10 KiB. A low limit of open files allows fewer.")
        .WhileRunning(static (options, value) => options.Http.MaxConnections = value);

    public static readonly Option<int> HttpMaxPerAddress = OptionKinds.Number("http.max-connections-per-address", 0, 0, 1_000_000, "connections",
        "Those of one address, over all listeners; one more is told so and closed. 0, no bound, because a whole company may come from one address.")
        .WhileRunning(static (options, value) => options.Http.MaxConnectionsPerAddress = value);

    public static readonly Option<TimeSpan> HttpHeaderTimeout = OptionKinds.Duration("http.header-timeout", "15s", "1s", "5m",
        "From the first byte of a request to the end of its headers. Also from a connect to the gRPC listener to the HTTP/2 preface. Short values hurt slow links, long ones keep half-open requests around.")
        .WhileRunning(static (options, value) => options.Http.HeaderTimeout = value);

    public static readonly Option<TimeSpan> HttpIdleTimeout = OptionKinds.Duration("http.idle-timeout", "620s", "1s", "1h",
        "An idle kept-alive connection is closed after this. A load balancer has to close first, or it sends requests into closed connections: 620 s outlives the longest usual time-outs, 350 to 600 s.")
        .WhileRunning(static (options, value) => options.Http.IdleTimeout = value);

    public static readonly Option<TimeSpan> HttpWriteTimeout = OptionKinds.Duration("http.write-timeout", "60s", "2s", "10m",
        "How long a caller may refuse to take bytes of an answer before its connection is cut. Meanwhile it holds what was read for it, up to 16 MiB.")
        .WhileRunning(static (options, value) => options.Http.WriteTimeout = value);

    public static readonly Option<long> HttpMaxHeaders = OptionKinds.Bytes("http.max-header-bytes", "32KiB", "4KiB", "1MiB",
        "All request headers together; more answers 431. 32 KiB is the web server's own default.");

    public static readonly Option<long> HttpMaxBody = OptionKinds.Bytes("http.max-body-bytes", "16MiB", "64KiB", "256MiB",
        "Largest request body; more answers 413 before it is read. Must hold a message of the largest topic in JSON, which may be several times longer.")
        .WhileRunning(static (options, value) => options.Http.MaxBodyBytes = (int)value);

    public static readonly Option<long> HttpBodyMemory = OptionKinds.Bytes("http.body-memory", "128MiB", "1MiB", "64GiB",
        "All request bodies held at one time; beyond it publishing answers 429 (OVERLOADED). At least http.max-body-bytes.")
        .WhileRunning(static (options, value) => options.Http.BodyMemoryBytes = value);

    public static readonly Option<int> HttpMaxBatch = OptionKinds.Number("http.max-batch-messages", 10_000, 1, 1_000_000, "messages",
        "Messages in one batch request.")
        .WhileRunning(static (options, value) => options.Http.MaxBatchMessages = value);

    public static readonly Option<int> HttpMaxPolls = OptionKinds.Number("http.max-long-polls", 4_096, 1, 1_000_000, "requests",
        "Reads that wait for messages at one time; one more is answered without waiting.")
        .WhileRunning(static (options, value) => options.Http.MaxLongPolls = value);

    public static readonly Option<long> GrpcMaxMessage = OptionKinds.Bytes("grpc.max-message-bytes", "65MiB", "64KiB", "65MiB",
        "Largest message from a client, inflated. The default takes whatever a topic may allow (its maxMessageBytes); with less, larger batches are refused whatever their topic says.");

    public static readonly Option<long> GrpcMaxMetadata = OptionKinds.Bytes("grpc.max-metadata-bytes", "16KiB", "4KiB", "1MiB",
        "Request metadata of one call, names and values plus 32 bytes each.");

    public static readonly Option<TimeSpan> GrpcMessageTimeout = OptionKinds.Duration("grpc.message-timeout", "30s", "1s", "10m",
        "How long a message that has begun may take to arrive whole.")
        .WhileRunning(static (options, value) => options.Grpc.MessageTimeout = value);

    public static readonly Option<TimeSpan> GrpcWriteTimeout = OptionKinds.Duration("grpc.write-timeout", "2m", "1s", "1h",
        "How long a reader may refuse to take bytes before its call is reset. Long values suit consumers that pause.")
        .WhileRunning(static (options, value) => options.Grpc.WriteTimeout = value);

    public static readonly Option<long> GrpcInFlightBytes = OptionKinds.Bytes("grpc.stream-in-flight-bytes", "16MiB", "64KiB", "1GiB",
        "Unanswered batches of one publish stream; reading stops at the bound.")
        .WhileRunning(static (options, value) => options.Grpc.StreamInFlightBytes = value);

    public static readonly Option<int> GrpcInFlightBatches = OptionKinds.Number("grpc.stream-in-flight-batches", 4096, 1, 1_000_000, "batches",
        "The same, counted in batches.")
        .WhileRunning(static (options, value) => options.Grpc.StreamInFlightBatches = value);

    public static readonly Option<int> GrpcMaxCalls = OptionKinds.Number("grpc.max-calls-per-connection", 1000, 1, 100_000, "calls",
        "Calls at one time on one HTTP/2 connection. 1000, because open streams soon use up the web server's own 100.");

    public static readonly Option<int> GrpcMaxSubscriptions = OptionKinds.Number("grpc.max-subscriptions-per-client", 0, 0, 1_000_000, "subscriptions",
        "Partitions that one client, or one address where clients are not known, reads by Subscribe at one time; one more is refused as OVERLOADED. 0 for no bound.")
        .WhileRunning(static (options, value) => options.Grpc.MaxSubscriptionsPerClient = value);

    public static readonly Option<long> GrpcCallWindow = OptionKinds.Bytes("grpc.call-window", "4MiB", "64KiB", "16MiB",
        "What a client may send ahead on one call. 4 MiB was the fastest measured; larger costs memory for each call.");

    public static readonly Option<long> GrpcConnectionWindow = OptionKinds.Bytes("grpc.connection-window", "8MiB", "64KiB", "64MiB",
        "What a client may send ahead on one connection. At least grpc.call-window to be of use.");

    public static readonly Option<int> TopicsDefaultPartitions = OptionKinds.Number("topics.default-partitions", 3, 1, 10_000, "partitions",
        "Partitions of a topic created without a number. 3, as the examples of the field have it.")
        .WhileRunning(static (options, value) => options.Broker.DefaultPartitions = value);

    public static readonly Option<TimeSpan> TopicsDefaultRetention = OptionKinds.Duration("topics.default-retention", "7d", "1s", "36500d",
        "How long a topic keeps its messages when it was created without saying so. Topics that exist keep what they have.")
        .WhileRunning(static (options, value) => options.Broker.DefaultRetention = value);

    public static readonly Option<long> TopicsDefaultRetentionBytes = OptionKinds.BytesOrNone("topics.default-retention-bytes", "1MiB", "1048576GiB",
        "How much each partition of such a topic keeps at most.")
        .WhileRunning(static (options, value) => options.Broker.DefaultRetentionBytes = value);

    public static readonly Option<TimeSpan> TopicsDeletedRetention = OptionKinds.Duration("topics.deleted-retention", "1d", "0s", "365d",
        "How long a deleted topic can be restored; its messages take disk space until then. 0 removes topics at once. A node whose disk is full removes the one that was deleted first before its time.")
        .WhileRunning(static (options, value) => options.Broker.DeletedTopicRetention = value);

    public static readonly Option<long> StoragePendingBytes = OptionKinds.Bytes("storage.pending-bytes", "32MiB", "1MiB", "4GiB",
        "Batches that may wait for one partition; more is refused as OVERLOADED. 32 MiB is about 100 ms of a fast disk.");

    public static readonly Option<int> StoragePendingBatches = OptionKinds.Number("storage.pending-batches", 20_000, 1, 10_000_000, "batches",
        "The same, counted in batches.");

    public static readonly Option<long> StorageGroupBytes = OptionKinds.Bytes("storage.group-bytes", "8MiB", "64KiB", "256MiB",
        "Written and flushed as one group. Larger groups flush more efficiently and wait longer.");

    public static readonly Option<long> StorageTailCache = OptionKinds.Bytes("storage.tail-cache", "8MiB", "0", "4GiB",
        "Most of the newest batches kept in memory for readers, for each partition that the node leads; 0 reads everything from the disk. All partitions together take no more than a share of the node's memory, however many they are.");

    public static readonly Option<int> StorageCommitterThreads = OptionKinds.Number("storage.committer-threads", 0, 0, 64, "threads",
        "Threads that write and flush partitions; 0 means four for each processor, 16 at least. As many flushes overlap, and the disk ends them together.");

    public static readonly Option<int> StorageReaderThreads = OptionKinds.Number("storage.reader-threads", 0, 0, 64, "threads",
        "Threads that read old data from the disk, apart from the committers; 0 means one for each processor, two at least.");

    public static readonly Option<TimeSpan> ProducersIdle = OptionKinds.Duration("producers.idle", "1d", "1m", "365d",
        "Idempotent producers silent for this long are forgotten. Must outlive every client's retries; one day, as in Kafka.");

    public static readonly Option<TimeSpan> MaintenanceInterval = OptionKinds.Duration("maintenance.interval", "30s", "1s", "1d",
        "Pause between rounds of retention and compaction. Short rounds free space sooner and look at every partition more often.");

    public static readonly Option<long> MaintenanceCompactionRate = OptionKinds.Bytes("maintenance.compaction-rate", "32MiB", "64KiB", "64GiB",
        "Bytes a second that compaction may read and write together, so that it does not take the disk from publishing.")
        .WhileRunning(static (options, value) => options.Broker.CompactionBytesPerSecond = value);

    public static readonly Option<long> MaintenanceScrubRate = OptionKinds.Bytes("maintenance.scrub-rate", "8MiB", "0", "64GiB",
        "Bytes a second of old data that are read from the disk and verified although nobody asks for them, over all partitions of the node, so that damage is found while other replicas are sound; 0 turns it off.")
        .WhileRunning(static (options, value) => options.Broker.ScrubBytesPerSecond = value);

    public static readonly Option<TimeSpan> MaintenanceScrubInterval = OptionKinds.Duration("maintenance.scrub-interval", "7d", "1s", "365d",
        "How often each segment is verified so, the one that is being written as far as it is flushed. One found at a start is due at once.")
        .WhileRunning(static (options, value) => options.Broker.ScrubInterval = value);

    public static readonly Option<TimeSpan> ReplicationMaxLag = OptionKinds.Duration("replication.max-lag", "10s", "1s", "10m",
        "A replica that was not level with its leader for this long leaves the in-sync set, so that publishing goes on without it. Short values throw out replicas that only pause; long ones hold up acks=all meanwhile.")
        .WhileRunning(static (options, value) => options.Broker.Replication.Replica.MaxLag = value);

    public static readonly Option<int> ReplicationShipBehind = OptionKinds.Number("replication.ship-behind-segments", 2, 0, 1_000_000, "segments",
        "As a leader: a replica with more than so many sealed segments to come takes them as whole files instead of batch by batch; 0 turns that off.")
        .WhileRunning(static (options, value) => options.Broker.Replication.Replica.ShipBehindSegments = value > 0 ? value : null);

    public static readonly Option<int> ReplicationMaxShipments = OptionKinds.Number("replication.max-shipments", 2, 1, 32, "segments",
        "Sealed segments this node takes at one time when it is far behind. Each holds up to 4 MiB in memory; more of them fill a fast disk and a fast network.");

    public static readonly Option<long> ReassignmentRate = OptionKinds.BytesOrNone("replication.reassignment-rate", "64KiB", "1024GiB",
        "Bytes a second that moving replicas may cost each node, in and out. While things move, goqueue cluster reassign throttle sets the same.")
        .OfCluster();

    public static readonly Option<TimeSpan> ReplicationStrayDelay = OptionKinds.Duration("replication.stray-delay", "1m", "1s", "365d",
        "How long files of a replica are kept that was moved elsewhere while this node was down, once that is certain. Time to look; nothing reads them.");

    public static readonly Option<int> ForwardingMaxRequests = OptionKinds.Number("forwarding.max-requests", 512, 1, 512, "requests",
        "Requests that wait for another node at one time; one more is refused as OVERLOADED. At most half of what one connection between nodes carries, so that replication always has room.");

    public static readonly Option<long> ForwardingMaxBytes = OptionKinds.Bytes("forwarding.max-bytes", "64MiB", "1MiB", "4GiB",
        "Batches on their way to other nodes, and as much again that others sent here; more is refused as OVERLOADED.");

    public static readonly Option<TimeSpan> ForwardingTimeout = OptionKinds.Duration("forwarding.timeout", "30s", "1s", "5m",
        "How long the other node may take, beyond the wait of a read. A publish without an answer by then answers OUTCOME_UNKNOWN.")
        .WhileRunning(static (options, value) => options.Broker.Forwarding.Timeout = value);

    public static readonly Option<TimeSpan> ForwardingLeaderWait = OptionKinds.Duration("forwarding.leader-wait", "5s", "0ms", "1m",
        "How long a request that was certainly not handled waits for a leader that takes it. Longer than an election; 0 answers NOT_LEADER at once.")
        .WhileRunning(static (options, value) => options.Broker.Forwarding.LeaderWait = value);

    public static readonly Option<TimeSpan> GroupsSessionTimeout = OptionKinds.Duration("groups.session-timeout", "30s", "1s", "30m",
        "A member of a consumer group that was not heard of for this long is out, unless it asked for another time when it joined. Short values move partitions away from consumers that only pause.")
        .WhileRunning(static (options, value) => options.Broker.Groups.SessionTimeout = value);

    public static readonly Option<TimeSpan> GroupsHeartbeat = OptionKinds.Duration("groups.heartbeat-interval", "3s", "100ms", "1m",
        "How often members are told to be heard of. Several have to fit into the session time-out.")
        .WhileRunning(static (options, value) => options.Broker.Groups.HeartbeatInterval = value);

    public static readonly Option<TimeSpan> GroupsRebalanceTimeout = OptionKinds.Duration("groups.rebalance-timeout", "1m", "1s", "1h",
        "A member that does not give back a partition within this time is out. As long as consumers need to finish what they have read.")
        .WhileRunning(static (options, value) => options.Broker.Groups.RebalanceTimeout = value);

    public static readonly Option<TimeSpan> GroupsIdleRetention = OptionKinds.Duration("groups.idle-retention", "7d", "1m", "3650d",
        "How long a consumer group that nobody uses is kept, with its positions. It stays for as long as messages are kept that it has done, which it would get again.");

    public static readonly Option<int> GroupsMaxInFlight = OptionKinds.Number("groups.max-in-flight", 1_000, 1, 1_000_000, "messages",
        "Messages that one consumer of a shared group may have leased at once, over all partitions and topics. With so many it gets more when it has settled some; the others are not held up. One that is to do 100,000 a second needs about 10000.")
        .WhileRunning(static (options, value) => options.Broker.Groups.MaxInFlight = value);

    public static readonly Option<long> TracingMaxBytes = OptionKinds.Bytes("tracing.max-bytes", "128MiB", "0", "16GiB",
        "Room for the recorded lives of messages (docs/tracing.md); the oldest go first. A search reads through them, so more room makes it slower. 0 records nothing, failures included.");

    public static readonly Option<bool> TracingStandardOutput = OptionKinds.Switch("tracing.stdout",
        "Writes the same lines to standard output too, for whoever collects the output of containers. Logs go to standard error.");

    public static readonly Option<string> TracingCollector = OptionKinds.Text("tracing.otlp-endpoint", ClusterTexts.None, "none, or http://host:port or https://host:port",
        static text => ClusterTexts.IsNone(text) || CollectorOf(text) is not null,
        "A collector that takes spans of recorded messages by OTLP: Jaeger, Tempo, the OpenTelemetry collector. One that is down or slow delays nothing; what it misses is counted.");

    public static readonly Option<CollectorProtocol> TracingProtocol = OptionKinds.Choice("tracing.otlp-protocol", CollectorProtocol.Grpc,
        "How spans travel: grpc (collectors listen on 4317) or http (4318, path /v1/traces unless the endpoint has one).");

    public static readonly Option<TimeSpan> TransactionsTimeout = OptionKinds.Duration("transactions.timeout", "1m", "1s", "15m",
        "An open transaction is aborted after this time, unless its client asked for another when it began. Until then readers of committed messages wait behind it.");

    public static readonly Option<TimeSpan> TransactionsSessionTimeout = OptionKinds.Duration("transactions.session-timeout", "30s", "10s", "15m",
        "A producer that says it lives, and does so no more for this long, loses its open transaction. They are told to say it every 3 s.");

    public static readonly Option<TimeSpan> TransactionsIdleRetention = OptionKinds.Duration("transactions.idle-retention", "7d", "1h", "3650d",
        "How long a transactional id that nobody uses is kept.");

    public static readonly Option<string> AdvertisePeer = Advertised("advertise.peer", "other nodes reach this one; in a static list the list says it");

    public static readonly Option<string> AdvertiseHttp = Advertised("advertise.http", "REST clients reach this node");

    public static readonly Option<string> AdvertiseGrpc = Advertised("advertise.grpc", "gRPC clients reach this node");

    public static readonly Option<string> AdvertiseKafka = Advertised("advertise.kafka", "Kafka clients reach this node");

    public static IReadOnlyList<Option> All { get; } =
    [
        Data, NodeId, Bind, HttpPort, GrpcPort, KafkaPort, MetricsPort, PeerPort, Peers, SeedDns, SeedDnsServer, ExpectedNodes, ClusterId, Rack, InsecurePublic, LogFormat, LogLevel, ShutdownTimeout,
        Engine,
        HttpMaxConnections, HttpMaxPerAddress, HttpHeaderTimeout, HttpIdleTimeout, HttpWriteTimeout, HttpMaxHeaders, HttpMaxBody, HttpBodyMemory, HttpMaxBatch, HttpMaxPolls,
        NetworkAccessCatalog.AllowedHosts,
        GrpcMaxMessage, GrpcMaxMetadata, GrpcMessageTimeout, GrpcWriteTimeout, GrpcInFlightBytes, GrpcInFlightBatches, GrpcMaxCalls, GrpcMaxSubscriptions, GrpcCallWindow,
        GrpcConnectionWindow, TopicsDefaultPartitions, TopicsDefaultRetention, TopicsDefaultRetentionBytes, TopicsDeletedRetention, StoragePendingBytes, StoragePendingBatches, StorageGroupBytes, StorageTailCache,
        StorageCommitterThreads, StorageReaderThreads, ProducersIdle, MaintenanceInterval, MaintenanceCompactionRate, MaintenanceScrubRate, MaintenanceScrubInterval,
        ReplicationMaxLag, ReplicationShipBehind, ReplicationMaxShipments, ReassignmentRate, ReplicationStrayDelay,
        ForwardingMaxRequests, ForwardingMaxBytes, ForwardingTimeout, ForwardingLeaderWait,
        GroupsSessionTimeout, GroupsHeartbeat, GroupsRebalanceTimeout, GroupsIdleRetention, GroupsMaxInFlight,
        TracingMaxBytes, TracingStandardOutput, TracingCollector, TracingProtocol,
        TransactionsTimeout, TransactionsSessionTimeout, TransactionsIdleRetention,
        AdvertisePeer, AdvertiseHttp, AdvertiseGrpc, AdvertiseKafka,
        .. ConsoleCatalog.All,
        .. TlsCatalog.All,
        NetworkAccessCatalog.SecretFile,
        .. AccessCatalog.All,
    ];

    /// <summary>As it is written in options and answers.</summary>
    public static string NameOf(MetadataEngine engine) => engine.ToString().ToLowerInvariant();

    /// <summary>Null for what is no address of one.</summary>
    public static Uri? CollectorOf(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? address) && address.Scheme is "http" or "https" && address is { UserInfo.Length: 0, Query.Length: 0, Fragment.Length: 0 } ? address : null;

    public static Option? Find(string key) => All.FirstOrDefault(option => option.Key == key);

    /// <summary>The key that was probably meant.</summary>
    public static string? Nearest(string key) => NearestName.Of(key, [.. All.Select(static option => option.Key)]);

    private static Option<string> Advertised(string key, string who) => OptionKinds.Text(key, ClusterTexts.None, "none, or host, or host:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.TryEndpoint(text, needsPort: false, out _),
        $"Under which {who}. Without it the address that is listened on, or the machine's name when that is every address.");

    private static bool IsNodeId(string text) =>
        text.Length is > 0 and <= 64 && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-') && text is not ("." or "..");
}
