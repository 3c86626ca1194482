namespace GoQueue.Broker.Operations;

/// <summary>The operations that a partition's leader knows. Numbers are part of the peer protocol.</summary>
public enum OperationKind
{
    /// <summary>Leases messages to a consumer of a group.</summary>
    LeaseMessages = 1,

    /// <summary>Acknowledges, returns, rejects or extends leased messages.</summary>
    SettleMessages = 2,

    /// <summary>Moves a group's position: a commit or a reset.</summary>
    CommitPosition = 3,

    /// <summary>Where a group stands.</summary>
    DescribePosition = 4,

    /// <summary>Waits until there may be something to lease.</summary>
    AwaitMessages = 5,

    /// <summary>Forgets a group that was deleted.</summary>
    ForgetGroup = 6,

    /// <summary>Takes back everything that the owner of an exclusive group's partition has leased.</summary>
    ReturnLeases = 7,

    /// <summary>How many messages before an offset a group has not done.</summary>
    CountUnsettled = 8,

    /// <summary>How many messages a consumer has leased from all partitions that the same node leads.</summary>
    CountLeased = 9,

    /// <summary>What a group has done with single messages.</summary>
    DescribeMessages = 85,

    /// <summary>What waits of each priority, by group.</summary>
    DescribeLanes = 50,

    /// <summary>Keeps messages until their time.</summary>
    ScheduleMessages = 20,

    /// <summary>Messages that wait, in the order of their times, or one of them.</summary>
    ListScheduled = 21,

    /// <summary>Cancels a message that waits, or gives it another time.</summary>
    ChangeScheduled = 22,

    /// <summary>Makes a recurring schedule.</summary>
    CreateSchedule = 23,

    /// <summary>The recurring schedules of a partition, or one of them.</summary>
    ListSchedules = 24,

    /// <summary>Ends a recurring schedule.</summary>
    DeleteSchedule = 25,

    /// <summary>How many messages wait and were delivered, and how late.</summary>
    DescribeDelays = 26,

    /// <summary>Writes the marker that commits or aborts a transaction in the partition.</summary>
    EndTransaction = 30,

    /// <summary>Makes another operation part of a transaction.</summary>
    Enlist = 31,

    /// <summary>Lets the partition begin at a later offset.</summary>
    DeleteMessages = 107,

    /// <summary>How large the log is.</summary>
    MeasureLog = 108,
}
