using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>OpenAPI descriptions of the cluster endpoints under <c>/v1/admin</c>.</summary>
internal static class ClusterDocs
{
    private const string Tag = "Cluster";

    private const string ProgressExample = """
        {"total":12,"done":5,"bytesPerSecond":52428800,"bytesLeft":1073741824,"secondsLeft":22,
         "moving":[{"topic":"orders","partition":0,"target":["n1","n2","n4"],"adding":["n4"],"removing":["n3"],"caughtUp":[],
                    "arriving":[{"node":"n4","bytesLeft":1073741824,"bytesPerSecond":49807360}]}]}
        """;

    private const string PartitionExample = """
        {"topic":"orders","partition":0,"leader":"n1","leaderEpoch":3,"partitionEpoch":9,"replicas":["n1","n2","n3"],"inSync":["n1","n2"],
         "eligibleLeaders":[],"adding":[],"removing":[],"minInSync":2,"underReplicated":true,"underMinInSync":false,"lastKnownLeader":null}
        """;

    public static readonly EndpointDoc Cluster = new(
        "Describe the cluster",
        "Returns the cluster id, the controller, resource counts, and the metadata quorum. Only the leader reports the progress of "
            + "each quorum member.",
        Tag,
        [
            new(
                200,
                typeof(V1.GetClusterResponse),
                """
                {"clusterId":"shop","node":"n1","controller":"n1","metadataVersion":120,"brokers":3,"topics":4,"partitions":12,"formatLevel":1,
                 "quorum":{"engine":"builtin","term":2,"leader":"n1","commitIndex":120,"appliedIndex":120,
                           "members":[{"node":"n1","incarnation":"0af7651916cd43dd8448eb211c80319c","endpoint":"10.0.0.1:7000","role":"voter","matchIndex":120,"lastContactMs":0,"caughtUp":true}]}}
                """
            ),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Quorum = new(
        "Describe the metadata quorum",
        "Returns the term, the leader, the commit and applied indexes, and the members. The cluster description contains "
            + "the same data.",
        Tag,
        [new(200, typeof(V1.Quorum)), Fails(503)]
    );

    public static readonly EndpointDoc Health = new(
        "Get cluster health",
        "Returns problem counts and a recommended action for each problem. The status is always 200; check the field healthy.",
        Tag,
        [
            new(
                200,
                typeof(V1.GetClusterHealthResponse),
                """
                {"healthy":false,"hasController":true,"fencedBrokers":["n3"],"offlinePartitions":0,"underMinInSyncPartitions":0,"underReplicatedPartitions":4,
                 "notPreferredPartitions":2,"reassigningPartitions":0,"uncleanEvents":0,"problems":["node n3 is not sending heartbeats: start it, or drain and remove it if it will not return"],
                 "fencedBrokersSinceMs":1767225600000,"underReplicatedSinceMs":1767225609000}
                """
            ),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Brokers = new(
        "Brokers",
        "Returns every registered node with its replica and leader counts.",
        Tag,
        [
            new(
                200,
                typeof(V1.ListBrokersResponse),
                """
                {"brokers":[{"node":"n1","state":"online","draining":false,"controller":true,"quorumRole":"voter","replicas":12,"leaders":4,"rack":null,
                             "peerEndpoint":"10.0.0.1:7000","httpEndpoint":"10.0.0.1:8080","grpcEndpoint":"10.0.0.1:9000","incarnation":"0af7651916cd43dd8448eb211c80319c","brokerEpoch":3,"kafkaEndpoint":"10.0.0.1:9092",
                             "version":"1.4.0","diskFreeBytes":90000000000,"diskBytes":250000000000,"certificateWarnings":[],"identityWarnings":[]}]}
                """
            ),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Partitions = new(
        "List partitions",
        "Returns one page of the partitions that match all filters, ordered by topic name and partition number.",
        Tag,
        [
            new(200, typeof(V1.ListPartitionsResponse), $$"""{"partitions":[{{PartitionExample}}],"nextPageToken":"","total":1}"""),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("topic", "string", "Only this topic.", "orders"),
            new("node", "string", "Only partitions with a replica on this node.", "n1"),
            new("offline", "string", "true: only partitions without a leader.", "false"),
            new("underReplicated", "string", "true: only under-replicated partitions.", "true"),
            new("underMinInSync", "string", "true: only partitions that reject acks=all.", "false"),
            new("reassigning", "string", "true: only partitions that are being reassigned.", "false"),
            new("pageSize", "integer", "Maximum partitions, up to 10000. Default 1000.", "100"),
            new("pageToken", "string", "nextPageToken of the previous page.", "orders:99"),
        ],
    };

    public static readonly EndpointDoc Events = new(
        "Events",
        "Returns the latest 1000 events that may have lost acknowledged messages, such as unclean elections, oldest first.",
        Tag,
        [new(200, typeof(V1.ListEventsResponse)), Fails(503)]
    );

    public static readonly EndpointDoc ClearDataLoss = new(
        "Clear possible data loss",
        "Stops reporting possible data loss in the cluster's health and metrics. The events stay listed.",
        Tag,
        [new(200, typeof(V1.ClearDataLossResponse)), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.ClearDataLossRequest), "{}"),
    };

    public static readonly EndpointDoc FinalizeUpgrade = new(
        "Finalize an upgrade",
        "Raises the format level that `upgrade.hold-format-level` holds. The nodes cannot return to the previous release afterwards. "
            + "Fails while a node is stopped or runs an older release.",
        Tag,
        [new(200, typeof(V1.FinalizeUpgradeResponse)), Fails(412), Fails(503)]
    );

    public static readonly EndpointDoc Plan = new(
        "Plan a reassignment",
        "Returns the moves that would balance the cluster or the given topics, and changes nothing. The response can be sent "
            + "unchanged to POST /v1/admin/reassignments.",
        Tag,
        [
            new(
                200,
                typeof(V1.PlanReassignmentResponse),
                """{"moves":[{"topic":"orders","partition":0,"from":["n1","n2","n3"],"to":["n1","n2","n4"]}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(V1.PlanReassignmentRequest), """{"topics":[]}"""),
    };

    public static readonly EndpointDoc StartReassignment = new(
        "Start a reassignment",
        "Moves replicas to their target nodes. Without moves, the broker generates a plan for the topics. Returns when the "
            + "reassignment is committed; use GET to follow its progress. With asPlanned, the request fails (412) and nothing starts if "
            + "the replicas of a partition differ from those that its move starts from.",
        Tag,
        [new(202, typeof(V1.Reassignment), ProgressExample), Fails(400), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(V1.StartReassignmentRequest),
            """{"moves":[{"topic":"orders","partition":0,"to":["n1","n2","n4"]}],"bytesPerSecond":52428800}"""
        ),
    };

    public static readonly EndpointDoc GetReassignment = new(
        "Get reassignment progress",
        "bytesLeft and secondsLeft are current estimates from the partition leaders. They are null if a leader does not "
            + "respond or no data has been copied yet.",
        Tag,
        [new(200, typeof(V1.Reassignment), ProgressExample), Fails(503)]
    );

    public static readonly EndpointDoc AlterReassignment = new(
        "Throttle the reassignment",
        "Sets the inbound and outbound bytes per second for each broker; 0 means no limit.",
        Tag,
        [new(200, typeof(V1.Reassignment), ProgressExample), Fails(400), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.AlterReassignmentRequest), """{"bytesPerSecond":104857600}"""),
    };

    public static readonly EndpointDoc CancelReassignment = new(
        "Cancel the reassignment",
        "Reverts all moves in progress, or the moves of one topic.",
        Tag,
        [new(200, typeof(V1.Reassignment), ProgressExample), Fails(404), Fails(503)]
    )
    {
        Parameters = [new("topic", "string", "Only the moves of this topic.", "orders")],
    };

    public static readonly EndpointDoc TransferLeader = new(
        "Transfer partition leadership",
        "Makes a replica the leader; the default is the preferred replica. Electing an out-of-sync replica must be forced, may lose "
            + "acknowledged messages, and is recorded.",
        Tag,
        [new(200, typeof(V1.PartitionStatus), PartitionExample), Fails(400), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.TransferLeaderRequest), """{"topic":"orders","partition":0,"to":"n2"}"""),
    };

    public static readonly EndpointDoc BalanceLeaders = new(
        "Elect preferred leaders",
        "Moves the leadership of each partition back to its preferred replica where possible.",
        Tag,
        [new(200, typeof(V1.BalanceLeadersResponse), """{"changed":3}"""), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BalanceLeadersRequest), "{}"),
    };

    public static readonly EndpointDoc TransferController = new(
        "Transfer the controller",
        "Makes a voter the leader of the metadata quorum.",
        Tag,
        [new(200, typeof(V1.TransferControllerResponse), """{"controller":"n2"}"""), Fails(400), Fails(404), Fails(503), Fails(504)]
    )
    {
        Body = new Takes(typeof(V1.TransferControllerRequest), """{"node":"n2"}"""),
    };

    public static readonly EndpointDoc Drain = new(
        "Drain a node",
        "Moves all leaderships and replicas off the node and stops placing new ones on it. Also works for a node that is down. "
            + "Fails if too few other nodes remain.",
        Tag,
        [new(202, typeof(V1.Reassignment), ProgressExample), Fails(400), Fails(404), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BalanceLeadersRequest), "{}"),
    };

    public static readonly EndpointDoc Undrain = new(
        "Stop draining a node",
        "The node accepts replicas again. Replicas that have moved return only through a new reassignment.",
        Tag,
        [new(200, typeof(V1.UndrainBrokerResponse), "{}"), Fails(404), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BalanceLeadersRequest), "{}"),
    };

    public static readonly EndpointDoc Promote = new(
        "Promote a node to voter",
        "Promotes a learner of the metadata quorum to voter immediately. The controller automatically promotes learners until there are five voters.",
        Tag,
        [new(200, typeof(V1.PromoteBrokerResponse), "{}"), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.BalanceLeadersRequest), "{}"),
    };

    public static readonly EndpointDoc Remove = new(
        "Remove a node",
        "Permanently removes the node from the quorum and from the brokers. Drain and stop the node first.",
        Tag,
        [new(204, null), Fails(404), Fails(412), Fails(503)]
    );
}
