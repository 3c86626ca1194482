namespace GoQueue.Core.Peers;

/// <summary>
/// All kinds of messages between nodes. The numbers are part of the peer protocol and never change meaning. The layouts are documented in
/// docs/internals.
/// </summary>
public enum PeerMessageKind : ushort
{
    None = 0,

    // The metadata quorum: 1-99.
    Raft = 1,
    RaftSnapshot = 2,
    Propose = 3,
    ReadIndex = 4,
    QuorumAdmin = 5,
    RaftStream = 6,
    RaftFollow = 7,

    // Forming a cluster: 100-109.
    FormationView = 100,
    FormationGenesis = 101,

    // Brokers and their controller: 110-199.
    BrokerHeartbeat = 110,
    ControllerRequest = 111,

    // Partition replication: 200-299.
    ReplicaFetch = 200,
    SegmentFetch = 201,
    CatchUp = 202,
    RestoreStaging = 210,
    BackupJob = 211,
    BackupStatus = 212,

    // Client requests forwarded to the responsible node: 300-399.
    ForwardedPublish = 300,
    ForwardedFetch = 301,
    ForwardedHttp = 302,
    GroupCall = 310,
    GroupPermits = 311,
    ReadinessQuery = 312,
    DeliveryNotices = 313,
    GroupTopics = 314,
    TraceQuestion = 320,
    QuotaUse = 330,
    PendingMessages = 331,
    NodeFigures = 340,
    TroubleTimes = 341,
    MonitoringReport = 342,
    TieringQuery = 345,
    RangeRepair = 346,

    // Node status: 350-359.
    DiskStatus = 350,
    QuorumProgress = 351,
    MetadataBarrier = 352,

    // Restarts and failing disks: 360-369.
    QuorumRestart = 360,
    ReplicaLogs = 361,
    NodeCondition = 362,
}
