namespace GoQueue.Broker.Operations;

/// <summary>The operations that a partition leader handles. The values are part of the peer protocol.</summary>
public enum OperationKind
{
    /// <summary>Leases messages to a consumer of a group.</summary>
    LeaseMessages = 1,

    /// <summary>Acknowledges, returns, rejects or extends leased messages.</summary>
    SettleMessages = 2,

    /// <summary>Moves a group's position: a commit or a reset.</summary>
    CommitPosition = 3,

    /// <summary>Returns a group's committed offset and lag.</summary>
    DescribePosition = 4,

    /// <summary>Waits until there may be something to lease.</summary>
    AwaitMessages = 5,

    /// <summary>Removes a deleted group's state.</summary>
    ForgetGroup = 6,

    /// <summary>Revokes all leases of the partition's owner in an exclusive group.</summary>
    ReturnLeases = 7,

    /// <summary>Counts a group's unsettled messages below an offset.</summary>
    CountUnsettled = 8,

    /// <summary>How many messages a consumer has leased from all partitions that the same node leads.</summary>
    CountLeased = 9,

    /// <summary>Like <see cref="CountLeased"/>, for suspected poison messages.</summary>
    CountSuspects = 10,

    /// <summary>Counts a consumer's leases on a node, including one that has just expired. Needs format level 3.</summary>
    CountRecentLeases = 124,

    /// <summary>Returns whether a consumer may hold a message on a node that has failed before. Needs format level 3.</summary>
    CountRetries = 125,

    /// <summary>Purges a partition for one group or for all readers, or counts what a purge would remove.</summary>
    Purge = 11,

    /// <summary>Returns the numbers of a group's expired and lost messages.</summary>
    DescribeBacklog = 12,

    /// <summary>Counts a group's leases for the coordinator of its concurrency limit.</summary>
    CountPermits = 13,

    /// <summary>Returns the keys of a group's unsettled messages, for the per-key limits of an added partition.</summary>
    FindUnsettledKeys = 14,

    /// <summary>Releases the leases of requests whose responses never reached a client.</summary>
    ReleaseDeliveries = 15,

    /// <summary>Settles for one group the messages that another group has settled. Needs format level 3.</summary>
    CopySettlements = 19,

    /// <summary>Counts a group's jobs by state. This and the next three operations need format level 3.</summary>
    CountJobs = 40,

    /// <summary>Lists a group's jobs in one state.</summary>
    ListJobs = 41,

    /// <summary>Describes, retries, dead-letters or cancels single jobs of a group.</summary>
    ChangeJobs = 42,

    /// <summary>Returns which messages of a dead-letter topic are neither redriven, discarded nor deleted.</summary>
    CheckDeadLetters = 43,

    /// <summary>Waits until a group has settled a message. Requires format level 4.</summary>
    AwaitJob = 44,

    /// <summary>Returns a group's delivery state for individual messages.</summary>
    DescribeMessages = 85,

    /// <summary>Returns the lag of an offset that is stored in the metadata log.</summary>
    DescribeOffset = 110,

    /// <summary>Moves a group's offset from the metadata log into its cursor.</summary>
    AdoptOffset = 111,

    /// <summary>Moves an offset that is stored in the metadata log past the state records that it points to. Needs format level 3.</summary>
    SkipStateRecords = 112,

    /// <summary>Returns the backlog per priority, by group.</summary>
    DescribeLanes = 50,

    /// <summary>Looks up message ids for a partition that has taken over some of this partition's keys.</summary>
    FindMessageIds = 60,

    /// <summary>Stores delayed messages.</summary>
    ScheduleMessages = 20,

    /// <summary>Lists pending delayed messages by due time, or gets one.</summary>
    ListScheduled = 21,

    /// <summary>Cancels or reschedules a delayed message.</summary>
    ChangeScheduled = 22,

    /// <summary>Creates a recurring schedule.</summary>
    CreateSchedule = 23,

    /// <summary>Lists a partition's recurring schedules, or gets one.</summary>
    ListSchedules = 24,

    /// <summary>Deletes a recurring schedule.</summary>
    DeleteSchedule = 25,

    /// <summary>Returns the pending count, delivered count and lateness of delayed messages.</summary>
    DescribeDelays = 26,

    /// <summary>Creates a recurring schedule, or replaces the one with the same name.</summary>
    UpsertSchedule = 27,

    /// <summary>Pauses, resumes or runs a recurring schedule. Needs format level 3.</summary>
    ControlSchedule = 28,

    /// <summary>Writes the marker that commits or aborts a transaction in the partition.</summary>
    EndTransaction = 30,

    /// <summary>Makes another operation part of a transaction.</summary>
    Enlist = 31,

    /// <summary>Returns a chunk of the group cursors for a backup.</summary>
    ExportCursors = 120,

    /// <summary>Returns a chunk of the log and its state for a backup.</summary>
    ExportLog = 121,

    /// <summary>Copies the log and its state to an object store.</summary>
    CopyPartition = 122,

    /// <summary>Estimates the timestamp at an evicted offset, or the evicted offset for a timestamp. Needs format level 3.</summary>
    EstimateTiered = 123,

    /// <summary>Advances the log start offset.</summary>
    DeleteMessages = 107,

    /// <summary>Returns the log size.</summary>
    MeasureLog = 108,

    /// <summary>Stores messages in the log of an SNS topic, and waits for their copies, or stores a dead copy. Needs format level 6.</summary>
    RelayNotifications = 126,
}
