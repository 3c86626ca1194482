using System.Net;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Configuration;

/// <summary>
/// All server options, in documentation order. To add one, declare it here, list it in <see cref="All"/>, and bind it in
/// <see cref="ServerOptions.Bind"/>, or with <see cref="Option{T}.WhileRunning"/> if it can change at runtime. A test checks the reference
/// page.
/// Options name secret files instead of holding secrets, so values are safe to display, log and attach to reports.
/// </summary>
internal static class OptionCatalog
{
    public static readonly Option<string> Data = OptionKinds.Text(
        "data",
        "goqueue-data",
        "a directory path",
        static text => text.Trim().Length > 0,
        "Data directory. If it does not exist, the node creates it, readable only by its owner. A relative path is resolved "
            + "against the working directory."
    );

    public static readonly Option<string> NodeId = OptionKinds.Text(
        "node-id",
        "node-1",
        "1 to 64 of A-Z a-z 0-9 . _ -",
        IsNodeId,
        "Id of this node in its cluster. The first start records the id in the data directory; other nodes cannot use that "
            + "directory afterwards."
    );

    public static readonly Option<IPAddress> Bind = OptionKinds.Address(
        "bind",
        "127.0.0.1",
        "Bind address of all listeners. With 127.0.0.1, the client listeners also accept connections on ::1. A non-loopback address "
            + "requires auth.enabled or insecure-public."
    );

    public static readonly Option<int> HttpPort = OptionKinds.Port(
        "http-port",
        8080,
        "Port for the REST API, health checks and API documentation. Serves HTTP/1.1, and also HTTP/2 with TLS."
    );

    public static readonly Option<int> GrpcPort = OptionKinds.Port("grpc-port", 9000, "Port for gRPC (HTTP/2).");

    public static readonly Option<int> KafkaPort = OptionKinds.PortOrNone(
        "kafka-port",
        "Port for Kafka clients, conventionally 9092. Set it on all nodes of a cluster or on none."
    );

    public static readonly Option<int> MetricsPort = OptionKinds.Port(
        "metrics-port",
        9090,
        "Port for metrics. It is a separate listener so that it can be restricted to an internal network."
    );

    public static readonly Option<int> PeerPort = OptionKinds.Port(
        "peer-port",
        7000,
        "Port for connections from other nodes. A single node also opens it, so that other nodes can join later."
    );

    public static readonly Option<string> Peers = OptionKinds.Text(
        "peers",
        ClusterTexts.None,
        "none, or n1=host:port,n2=host:port,... with every node once",
        static text => ClusterTexts.TryPeers(text, out _),
        "The initial nodes of the cluster, with their peer ports. All nodes must have the same list. The cluster forms when all "
            + "listed nodes are running; afterwards the list is used only for discovery. A node that is not in the list joins the "
            + "cluster of the listed nodes."
    );

    public static readonly Option<string> SeedDns = OptionKinds.Text(
        "seed-dns",
        ClusterTexts.None,
        "none, or name:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.TryEndpoint(text, needsPort: true, out _),
        "Alternative to peers: a DNS name for node discovery. SRV records supply their own ports or fall back to this port; "
            + "address records use this port. The name is resolved until the cluster has formed, and later whenever a node is missing."
    );

    public static readonly Option<string> SeedDnsServer = OptionKinds.Text(
        "seed-dns-server",
        ClusterTexts.None,
        "none, or address:port",
        static text => ClusterTexts.IsNone(text) || ClusterTexts.AddressOrNone(text) is not null,
        "With seed-dns: the DNS server for all queries, over UDP (for example Consul). If unset, the node uses the operating "
            + "system's resolver and name servers."
    );

    public static readonly Option<int> ExpectedNodes = OptionKinds.Number(
        "expected-nodes",
        3,
        1,
        100,
        "nodes",
        "With seed-dns: the number of nodes required to form the cluster. It must be more than half of the nodes that can start "
            + "before the cluster forms; otherwise two clusters could form."
    );

    public static readonly Option<string> ClusterId = OptionKinds.Text(
        "cluster-id",
        ClusterTexts.None,
        "none, or 1 to 64 of A-Z a-z 0-9 . _ -",
        static text => ClusterTexts.IsNone(text) || ClusterName.Validate(text, "cluster id") is null,
        "Cluster id. Prevents nodes of different clusters from joining each other, even at their first start. If unset, a random "
            + "id is generated when the cluster forms."
    );

    public static readonly Option<EngineChoice> Engine = OptionKinds.Choice(
        "metadata.engine",
        EngineChoice.Auto,
        "Raft implementation of the metadata quorum: builtin (GoQueue's own) or dotnext. The engine is fixed when the cluster "
            + "forms. auto selects the engine of an existing cluster, dotnext for a new cluster, and builtin for a node that starts "
            + "alone. goqueue cluster convert-metadata converts a stopped cluster."
    );

    public static readonly Option<string> Rack = OptionKinds.Text(
        "rack",
        ClusterTexts.None,
        "none, or 1 to 64 of A-Z a-z 0-9 . _ -",
        static text => ClusterTexts.IsNone(text) || ClusterName.Validate(text, "rack") is null,
        "Rack or availability zone of the node. The replicas of a partition are placed in different racks where possible, and "
            + "consumers can specify their own rack."
    );

    public static readonly Option<bool> InsecurePublic = OptionKinds.Switch(
        "insecure-public",
        "Allows a non-loopback bind address without authentication (auth.enabled). Use it only behind a proxy or gateway that "
            + "authenticates clients."
    );

    public static readonly Option<LogFormat> LogFormat = OptionKinds.Choice(
        "log-format",
        Configuration.LogFormat.Text,
        "Format of the log on standard error: text, or json (one object per line)."
    );

    public static readonly Option<LogLevel> LogLevel = OptionKinds
        .Choice(
            "log-level",
            Microsoft.Extensions.Logging.LogLevel.Information,
            "Minimum log level. Debug logs every batch and trace logs every record; both slow the node down."
        )
        .WhileRunning(static (options, value) => options.Logging.Level = value);

    public static readonly Option<TimeSpan> ShutdownTimeout = OptionKinds.Duration(
        "shutdown-timeout",
        "8s",
        "1s",
        "10m",
        "Maximum duration of a graceful shutdown after SIGTERM or SIGINT, which includes transferring leadership, completing "
            + "in-flight requests and closing the logs. Requests are aborted after three quarters of this time. Set it two seconds below "
            + "the grace period, which is 10 s for docker stop and 30 s in Kubernetes."
    );

    public static readonly Option<int> HttpMaxConnections = OptionKinds
        .Number(
            "http.max-connections",
            10_000,
            1,
            1_000_000,
            "connections",
            "Maximum open connections across all listeners. Further connections receive an error and are closed. An idle connection "
                + "uses about 10 KiB. A low open-file limit reduces the maximum."
        )
        .WhileRunning(static (options, value) => options.Http.MaxConnections = value);

    public static readonly Option<int> HttpMaxPerAddress = OptionKinds
        .Number(
            "http.max-connections-per-address",
            0,
            0,
            1_000_000,
            "connections",
            "Maximum open connections from one IP address, across all listeners. Further connections receive an error and are closed. 0 "
                + "means no limit, because many clients may share one address."
        )
        .WhileRunning(static (options, value) => options.Http.MaxConnectionsPerAddress = value);

    public static readonly Option<TimeSpan> HttpHeaderTimeout = OptionKinds
        .Duration(
            "http.header-timeout",
            "15s",
            "1s",
            "5m",
            "Maximum time from the first byte of a request to the end of its headers, and from a new gRPC connection to its HTTP/2 "
                + "preface. A short timeout affects slow links; a long one keeps incomplete requests open."
        )
        .WhileRunning(static (options, value) => options.Http.HeaderTimeout = value);

    public static readonly Option<TimeSpan> HttpIdleTimeout = OptionKinds
        .Duration(
            "http.idle-timeout",
            "620s",
            "1s",
            "1h",
            "Idle timeout of keep-alive connections. It must exceed the idle timeout of any load balancer, which would otherwise send "
                + "requests on closed connections. 620 s exceeds the longest common timeouts of 350 to 600 s."
        )
        .WhileRunning(static (options, value) => options.Http.IdleTimeout = value);

    public static readonly Option<TimeSpan> HttpWriteTimeout = OptionKinds
        .Duration(
            "http.write-timeout",
            "60s",
            "2s",
            "10m",
            "How long a client can stall reading a response before the node closes the connection. A stalled response holds up to 16 "
                + "MiB of memory."
        )
        .WhileRunning(static (options, value) => options.Http.WriteTimeout = value);

    public static readonly Option<long> HttpMaxHeaders = OptionKinds.Bytes(
        "http.max-header-bytes",
        "32KiB",
        "4KiB",
        "1MiB",
        "Maximum total size of the request headers. Larger requests fail with 431. 32 KiB is the web server's default."
    );

    public static readonly Option<long> HttpMaxBody = OptionKinds
        .Bytes(
            "http.max-body-bytes",
            "16MiB",
            "64KiB",
            "256MiB",
            "Maximum size of a request body. Larger requests fail with 413 before the body is read. The limit must fit the largest "
                + "message of any topic as JSON, which can be several times the size of the message."
        )
        .WhileRunning(static (options, value) => options.Http.MaxBodyBytes = (int)value);

    public static readonly Option<long> HttpBodyMemory = OptionKinds
        .Bytes(
            "http.body-memory",
            "128MiB",
            "1MiB",
            "64GiB",
            "Maximum memory for all request bodies in flight. Beyond it, publishes fail with 429 (OVERLOADED). Must be at least "
                + "http.max-body-bytes."
        )
        .WhileRunning(static (options, value) => options.Http.BodyMemoryBytes = value);

    public static readonly Option<int> HttpMaxBatch = OptionKinds
        .Number("http.max-batch-messages", 10_000, 1, 1_000_000, "messages", "Maximum messages in one batch request.")
        .WhileRunning(static (options, value) => options.Http.MaxBatchMessages = value);

    public static readonly Option<int> HttpMaxPolls = OptionKinds
        .Number(
            "http.max-long-polls",
            4_096,
            1,
            1_000_000,
            "requests",
            "Maximum concurrent long polls. Further reads return immediately instead of waiting."
        )
        .WhileRunning(static (options, value) => options.Http.MaxLongPolls = value);

    public static readonly Option<long> GrpcMaxMessage = OptionKinds.Bytes(
        "grpc.max-message-bytes",
        "65MiB",
        "64KiB",
        "65MiB",
        "Maximum decompressed size of a gRPC message from a client. The default fits the largest maxMessageBytes that a topic can "
            + "have. With a lower value, larger batches are rejected regardless of the topic's setting."
    );

    public static readonly Option<long> GrpcMaxMetadata = OptionKinds.Bytes(
        "grpc.max-metadata-bytes",
        "16KiB",
        "4KiB",
        "1MiB",
        "Maximum request metadata per call: names and values, plus 32 bytes per entry."
    );

    public static readonly Option<TimeSpan> GrpcMessageTimeout = OptionKinds
        .Duration("grpc.message-timeout", "30s", "1s", "10m", "Maximum time to receive a gRPC message, from its first byte to its last.")
        .WhileRunning(static (options, value) => options.Grpc.MessageTimeout = value);

    public static readonly Option<TimeSpan> GrpcWriteTimeout = OptionKinds
        .Duration(
            "grpc.write-timeout",
            "2m",
            "1s",
            "1h",
            "How long a client can stall reading before the node resets its call. Use a long timeout for consumers that pause."
        )
        .WhileRunning(static (options, value) => options.Grpc.WriteTimeout = value);

    public static readonly Option<long> GrpcInFlightBytes = OptionKinds
        .Bytes(
            "grpc.stream-in-flight-bytes",
            "16MiB",
            "64KiB",
            "1GiB",
            "Maximum bytes of unacknowledged batches per publish stream. At the limit, the node stops reading from the stream."
        )
        .WhileRunning(static (options, value) => options.Grpc.StreamInFlightBytes = value);

    public static readonly Option<int> GrpcInFlightBatches = OptionKinds
        .Number(
            "grpc.stream-in-flight-batches",
            4096,
            1,
            1_000_000,
            "batches",
            "Maximum number of unacknowledged batches per publish stream."
        )
        .WhileRunning(static (options, value) => options.Grpc.StreamInFlightBatches = value);

    public static readonly Option<int> GrpcMaxCalls = OptionKinds.Number(
        "grpc.max-calls-per-connection",
        1000,
        1,
        100_000,
        "calls",
        "Maximum concurrent calls per HTTP/2 connection. The default is 1000, because long-lived streams quickly exhaust the web "
            + "server's default of 100."
    );

    public static readonly Option<int> GrpcMaxSubscriptions = OptionKinds
        .Number(
            "grpc.max-subscriptions-per-client",
            0,
            0,
            1_000_000,
            "subscriptions",
            "Maximum concurrent Subscribe calls (one per partition) per client, or per IP address for unidentified clients. Further "
                + "calls fail with OVERLOADED. 0 means no limit."
        )
        .WhileRunning(static (options, value) => options.Grpc.MaxSubscriptionsPerClient = value);

    public static readonly Option<long> GrpcCallWindow = OptionKinds.Bytes(
        "grpc.call-window",
        "4MiB",
        "64KiB",
        "16MiB",
        "HTTP/2 flow-control window per call. 4 MiB was the fastest in measurements; a larger window uses more memory per call."
    );

    public static readonly Option<long> GrpcConnectionWindow = OptionKinds.Bytes(
        "grpc.connection-window",
        "8MiB",
        "64KiB",
        "64MiB",
        "HTTP/2 flow-control window per connection. It should be at least grpc.call-window."
    );

    public static readonly Option<long> StoragePendingBytes = OptionKinds.Bytes(
        "storage.pending-bytes",
        "32MiB",
        "1MiB",
        "4GiB",
        "Maximum bytes of batches queued for one partition. Further publishes fail with OVERLOADED. A fast disk writes 32 MiB in "
            + "about 100 ms."
    );

    public static readonly Option<int> StoragePendingBatches = OptionKinds.Number(
        "storage.pending-batches",
        20_000,
        1,
        10_000_000,
        "batches",
        "Maximum number of batches queued for one partition."
    );

    public static readonly Option<long> StorageGroupBytes = OptionKinds.Bytes(
        "storage.group-bytes",
        "8MiB",
        "64KiB",
        "256MiB",
        "Maximum bytes written and flushed (fsync) in one group commit. Larger groups flush more efficiently but add latency."
    );

    public static readonly Option<long> StorageTailCache = OptionKinds.Bytes(
        "storage.tail-cache",
        "8MiB",
        "0",
        "4GiB",
        "Maximum size of the in-memory cache of recent batches, for each partition that the node leads. 0 serves all reads from "
            + "disk. The caches of all partitions together are limited to 64 MiB per CPU and to a share of the node's memory."
    );

    public static readonly Option<int> StorageCommitterThreads = OptionKinds.Number(
        "storage.committer-threads",
        0,
        0,
        64,
        "threads",
        "Threads that write and flush partitions. 0 means four per CPU, and at least 16. This is also the maximum number of "
            + "concurrent flushes, which the disk can complete together."
    );

    public static readonly Option<int> StorageReaderThreads = OptionKinds.Number(
        "storage.reader-threads",
        0,
        0,
        64,
        "threads",
        "Threads that read older data from disk, separate from the committer threads. 0 means one per CPU, and at least two."
    );

    public static readonly Option<TimeSpan> ProducersIdle = OptionKinds.Duration(
        "producers.idle",
        "1d",
        "1m",
        "365d",
        "The state of an idempotent producer expires after this idle time. It must exceed the retry period of every client. The "
            + "default is one day, as in Kafka."
    );

    public static readonly Option<TimeSpan> MaintenanceInterval = OptionKinds.Duration(
        "maintenance.interval",
        "30s",
        "1s",
        "1d",
        "Interval between retention and compaction runs. A short interval frees disk space sooner but scans every partition more often."
    );

    public static readonly Option<long> MaintenanceCompactionRate = OptionKinds
        .Bytes(
            "maintenance.compaction-rate",
            "32MiB",
            "64KiB",
            "64GiB",
            "Maximum bytes per second that compaction reads and writes in total, so that it leaves disk bandwidth for publishing."
        )
        .WhileRunning(static (options, value) => options.Broker.CompactionBytesPerSecond = value);

    public static readonly Option<long> MaintenanceScrubRate = OptionKinds
        .Bytes(
            "maintenance.scrub-rate",
            "8MiB",
            "0",
            "64GiB",
            "Bytes per second that the background scrubber reads and verifies, across all partitions of the node. Scrubbing detects "
                + "corruption while other replicas are still intact. 0 disables it."
        )
        .WhileRunning(static (options, value) => options.Broker.ScrubBytesPerSecond = value);

    public static readonly Option<TimeSpan> MaintenanceScrubInterval = OptionKinds
        .Duration(
            "maintenance.scrub-interval",
            "7d",
            "1s",
            "365d",
            "How often the scrubber verifies each segment. The active segment is verified up to its flushed position. Segments found at "
                + "startup are due immediately."
        )
        .WhileRunning(static (options, value) => options.Broker.ScrubInterval = value);

    public static readonly Option<TimeSpan> ReplicationMaxLag = OptionKinds
        .Duration(
            "replication.max-lag",
            "10s",
            "1s",
            "10m",
            "A replica that has not caught up with its leader for this long is removed from the ISR, so that publishing continues "
                + "without it. A short time evicts replicas that only pause; a long time blocks acks=all for longer."
        )
        .WhileRunning(static (options, value) => options.Broker.Replication.Replica.MaxLag = value);

    public static readonly Option<int> ReplicationShipBehind = OptionKinds
        .Number(
            "replication.ship-behind-segments",
            2,
            0,
            1_000_000,
            "segments",
            "A follower that lags by more than this number of sealed segments copies them from this leader as whole files instead of "
                + "fetching batches. 0 disables segment copying."
        )
        .WhileRunning(static (options, value) => options.Broker.Replication.Replica.ShipBehindSegments = value > 0 ? value : null);

    public static readonly Option<int> ReplicationMaxShipments = OptionKinds.Number(
        "replication.max-shipments",
        2,
        1,
        32,
        "segments",
        "Maximum sealed segments that this node copies concurrently while it catches up. Each copy uses up to 4 MiB of memory. "
            + "Raise it to saturate a fast disk and network."
    );

    public static readonly Option<bool> HoldFormatLevel = OptionKinds.Switch(
        "upgrade.hold-format-level",
        "Keeps the cluster's format level after an upgrade until `goqueue cluster finalize-upgrade`, so that nodes can return to the "
            + "previous release. One node with this option holds the whole cluster."
    );

    public static readonly Option<TimeSpan> LeaderBalanceInterval = OptionKinds.Duration(
        "replication.leader-balance-interval",
        "1m",
        "0s",
        "1d",
        "Interval at which the controller moves leadership back to the preferred replicas. 0 disables automatic leader balancing."
    );

    public static readonly Option<long> ReassignmentRate = OptionKinds
        .BytesOrNone(
            "replication.reassignment-rate",
            "64KiB",
            "1024GiB",
            "Maximum inbound and outbound bytes per second per node for partition reassignment. During a reassignment, goqueue cluster "
                + "reassign throttle sets the same limit."
        )
        .OfCluster();

    public static readonly Option<TimeSpan> ReplicationStrayDelay = OptionKinds.Duration(
        "replication.stray-delay",
        "1m",
        "1s",
        "365d",
        "How long the node keeps the files of a replica that was reassigned while the node was down, counted from when the "
            + "reassignment is confirmed. The files are kept only for inspection."
    );

    public static readonly Option<int> ForwardingMaxRequests = OptionKinds.Number(
        "forwarding.max-requests",
        512,
        1,
        512,
        "requests",
        "Maximum forwarded requests in flight. Further requests fail with OVERLOADED. The upper limit is half the capacity of one "
            + "peer connection, which reserves capacity for replication."
    );

    public static readonly Option<long> ForwardingMaxBytes = OptionKinds.Bytes(
        "forwarding.max-bytes",
        "64MiB",
        "1MiB",
        "4GiB",
        "Maximum bytes of forwarded batches in flight, counted separately for outbound and inbound batches. Further requests fail "
            + "with OVERLOADED."
    );

    public static readonly Option<TimeSpan> ForwardingTimeout = OptionKinds
        .Duration(
            "forwarding.timeout",
            "30s",
            "1s",
            "5m",
            "Timeout of a forwarded request, in addition to the wait time of a long poll. A publish that times out fails with OUTCOME_UNKNOWN."
        )
        .WhileRunning(static (options, value) => options.Broker.Forwarding.Timeout = value);

    public static readonly Option<TimeSpan> ForwardingLeaderWait = OptionKinds
        .Duration(
            "forwarding.leader-wait",
            "5s",
            "0ms",
            "1m",
            "How long a request that was definitely not handled waits for an available leader. It should exceed the duration of an "
                + "election. A partition that has been unavailable for longer rejects requests immediately. 0 returns NOT_LEADER immediately."
        )
        .WhileRunning(static (options, value) => options.Broker.Forwarding.LeaderWait = value);

    public static readonly Option<TimeSpan> GroupsSessionTimeout = OptionKinds
        .Duration(
            "groups.session-timeout",
            "30s",
            "1s",
            "30m",
            "Default session timeout: a group member that sends no heartbeat for this long is evicted. A member can request another "
                + "timeout when it joins. A short timeout reassigns the partitions of consumers that only pause."
        )
        .WhileRunning(static (options, value) => options.Broker.Groups.SessionTimeout = value);

    public static readonly Option<TimeSpan> GroupsHeartbeat = OptionKinds
        .Duration(
            "groups.heartbeat-interval",
            "3s",
            "100ms",
            "1m",
            "Heartbeat interval that the broker gives to group members. The session timeout must span several intervals."
        )
        .WhileRunning(static (options, value) => options.Broker.Groups.HeartbeatInterval = value);

    public static readonly Option<TimeSpan> GroupsRebalanceTimeout = OptionKinds
        .Duration(
            "groups.rebalance-timeout",
            "1m",
            "1s",
            "1h",
            "A member that does not release a revoked partition within this time is evicted. Allow enough time for consumers to process "
                + "the messages that they have fetched."
        )
        .WhileRunning(static (options, value) => options.Broker.Groups.RebalanceTimeout = value);

    public static readonly Option<TimeSpan> GroupsIdleRetention = OptionKinds.Duration(
        "groups.idle-retention",
        "7d",
        "1m",
        "3650d",
        "How long an unused consumer group and its committed offsets are retained. A group is also retained while its topics still "
            + "contain messages that it has processed, because these would otherwise be redelivered."
    );

    public static readonly Option<int> GroupsMaxInFlight = OptionKinds
        .Number(
            "groups.max-in-flight",
            0,
            0,
            1_000_000,
            "messages",
            "Maximum in-flight (leased) messages per consumer of a shared group, across all partitions and topics. A consumer at the "
                + "limit receives more messages after it settles some; other consumers are not affected. 0 adapts the limit to each "
                + "consumer: the messages that it processes in 100 ms, from 1000 to 10000."
        )
        .WhileRunning(static (options, value) => options.Broker.Groups.MaxInFlight = value);

    public static readonly Option<long> TracingMaxBytes = OptionKinds.Bytes(
        "tracing.max-bytes",
        "128MiB",
        "0",
        "16GiB",
        "Maximum disk space for message traces (docs/build/tracing.md). The oldest events are deleted first. A search scans the events, "
            + "so a larger value makes searches slower. 0 disables tracing, including failure traces."
    );

    public static readonly Option<bool> TracingStandardOutput = OptionKinds.Switch(
        "tracing.stdout",
        "Also writes trace events to standard output, for container log collectors. Logs go to standard error."
    );

    public static readonly Option<string> TracingCollector = OptionKinds.Text(
        "tracing.otlp-endpoint",
        ClusterTexts.None,
        "none, or http://host:port or https://host:port",
        static text => ClusterTexts.IsNone(text) || CollectorOf(text) is not null,
        "OTLP endpoint that receives the spans of traced messages, such as Jaeger, Tempo or the OpenTelemetry Collector. A slow or "
            + "unavailable collector does not delay messages; dropped spans are counted."
    );

    public static readonly Option<CollectorProtocol> TracingProtocol = OptionKinds.Choice(
        "tracing.otlp-protocol",
        CollectorProtocol.Grpc,
        "OTLP transport: grpc (usually port 4317) or http (usually port 4318, with the path /v1/traces unless the endpoint has a path)."
    );

    public static readonly Option<string> AdvertisePeer = Advertised(
        "advertise.peer",
        "other nodes use to reach this node (a static peer list takes precedence)",
        "the machine's name"
    );

    public static readonly Option<string> AdvertiseHttp = Advertised("advertise.http", "REST clients use to reach this node");

    public static readonly Option<string> AdvertiseGrpc = Advertised("advertise.grpc", "gRPC clients use to reach this node");

    public static readonly Option<string> AdvertiseKafka = Advertised("advertise.kafka", "Kafka clients use to reach this node");

    public static readonly Option<string> AdvertiseKafkaExternal = Advertised(
        "advertise.kafka-external",
        "clients of the external Kafka listener use to reach this node"
    );

    public static IReadOnlyList<Option> All { get; } =
    [
        Data,
        NodeId,
        Bind,
        HttpPort,
        GrpcPort,
        KafkaPort,
        KafkaOptionCatalog.ExternalPort,
        MetricsPort,
        PeerPort,
        Peers,
        SeedDns,
        SeedDnsServer,
        ExpectedNodes,
        ClusterId,
        Rack,
        PodCatalog.RackFile,
        PodCatalog.MaintenanceMode,
        InsecurePublic,
        LogFormat,
        LogLevel,
        ShutdownTimeout,
        Engine,
        DiskOptionCatalog.ElectionTimeout,
        DiskOptionCatalog.VoterRestartWait,
        HoldFormatLevel,
        HttpMaxConnections,
        HttpMaxPerAddress,
        HttpHeaderTimeout,
        HttpIdleTimeout,
        HttpWriteTimeout,
        HttpMaxHeaders,
        HttpMaxBody,
        HttpBodyMemory,
        HttpMaxBatch,
        HttpMaxPolls,
        NetworkAccessCatalog.AllowedHosts,
        ProxyCatalog.Trusted,
        ProxyCatalog.Protocol,
        GrpcMaxMessage,
        GrpcMaxMetadata,
        GrpcMessageTimeout,
        GrpcWriteTimeout,
        GrpcInFlightBytes,
        GrpcInFlightBatches,
        GrpcMaxCalls,
        GrpcMaxSubscriptions,
        GrpcCallWindow,
        GrpcConnectionWindow,
        .. TopicOptionCatalog.All,
        StoragePendingBytes,
        StoragePendingBatches,
        StorageGroupBytes,
        StorageTailCache,
        DiskOptionCatalog.Reserve,
        DiskOptionCatalog.StallTimeout,
        JournalOptionCatalog.Mode,
        JournalOptionCatalog.MaxBytes,
        JournalOptionCatalog.Buffer,
        StorageCommitterThreads,
        StorageReaderThreads,
        ProducersIdle,
        MaintenanceInterval,
        MaintenanceCompactionRate,
        MaintenanceScrubRate,
        MaintenanceScrubInterval,
        ReplicationMaxLag,
        ReplicationShipBehind,
        ReplicationMaxShipments,
        LeaderBalanceInterval,
        DiskOptionCatalog.ReplicaRestartWait,
        ReassignmentRate,
        ReplicationStrayDelay,
        ForwardingMaxRequests,
        ForwardingMaxBytes,
        ForwardingTimeout,
        ForwardingLeaderWait,
        GroupsSessionTimeout,
        GroupsHeartbeat,
        GroupsRebalanceTimeout,
        KafkaOptionCatalog.InitialRebalanceDelay,
        GroupsIdleRetention,
        GroupsMaxInFlight,
        TracingMaxBytes,
        TracingStandardOutput,
        TracingCollector,
        TracingProtocol,
        .. TransactionOptionCatalog.All,
        AdvertisePeer,
        AdvertiseHttp,
        AdvertiseGrpc,
        AdvertiseKafka,
        AdvertiseKafkaExternal,
        .. SqsCatalog.All,
        .. ConsoleCatalog.All,
        .. TlsCatalog.All,
        .. TieringCatalog.All,
        .. BackupCatalog.All,
        NetworkAccessCatalog.SecretFile,
        .. AccessCatalog.All,
    ];

    /// <summary>Returns the engine name used in options and responses.</summary>
    public static string NameOf(MetadataEngine engine) => engine.ToString().ToLowerInvariant();

    /// <summary>Parses an OTLP collector URL. Returns null if it is invalid.</summary>
    public static Uri? CollectorOf(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? address)
        && address.Scheme is "http" or "https"
        && address is { UserInfo.Length: 0, Query.Length: 0, Fragment.Length: 0 }
            ? address
            : null;

    public static Option? Find(string key) => All.FirstOrDefault(option => option.Key == key);

    /// <summary>Suggests the closest key for a misspelled one.</summary>
    public static string? Nearest(string key) => NearestName.Of(key, [.. All.Select(static option => option.Key)]);

    private static Option<string> Advertised(string key, string who, string host = "the host of its peer address") =>
        OptionKinds.Text(
            key,
            ClusterTexts.None,
            "none, or host, or host:port",
            static text => ClusterTexts.IsNone(text) || ClusterTexts.TryEndpoint(text, needsPort: false, out _),
            $"Address that {who}. Defaults to the bind address, or to {host} if the node binds to all addresses."
        );

    private static bool IsNodeId(string text) =>
        text.Length is > 0 and <= 64
        && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
        && text is not ("." or "..");
}
