using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>Converts groups between client types and protocol messages.</summary>
internal static class GroupMapping
{
    /// <param name="start">Earliest or latest.</param>
    public static GroupStart ToWire(StartPosition start) => start.Kind == StartKind.Latest ? GroupStart.Latest : GroupStart.Earliest;

    public static Assignor ToWire(PartitionAssignor assignor) =>
        assignor switch
        {
            PartitionAssignor.Range => Assignor.Range,
            PartitionAssignor.RoundRobin => Assignor.RoundRobin,
            PartitionAssignor.Single => Assignor.Single,
            _ => Assignor.Sticky,
        };

    public static GroupOrder OrderOf(GroupConsumerOptions options) => options.KeepKeyOrder ? GroupOrder.Key : GroupOrder.Unspecified;

    public static ConsumerGroup FromWire(GroupSummary group) =>
        new(group.Group, FromWire(group.Type), FromWire(group.State), group.MemberCount) { IsSnsTopic = group.IsSnsTopic };

    public static PriorityStatistics FromWire(PriorityPartition partition) =>
        new(
            new PartitionName(partition.Topic, partition.Partition),
            partition.HasGroup ? partition.Group : null,
            [
                .. partition.Priorities.Select(static one => new PriorityFigures(
                    Enum.TryParse(one.Priority, ignoreCase: true, out Core.Records.PriorityLane lane)
                        ? lane
                        : Core.Records.PriorityLane.Normal,
                    one.Ready,
                    one.InFlight,
                    one.DeliveredPerSecond
                )),
            ],
            partition.HasError ? partition.Error : null
        );

    public static ConsumerGroupMessage FromWire(GroupsDescribeMessageResponse message) =>
        new(
            message.State switch
            {
                GroupMessageState.Waiting => ConsumerGroupMessageState.Waiting,
                GroupMessageState.InWork => ConsumerGroupMessageState.InWork,
                GroupMessageState.Retrying => ConsumerGroupMessageState.Retrying,
                GroupMessageState.Done => ConsumerGroupMessageState.Done,
                GroupMessageState.Skipped => ConsumerGroupMessageState.Skipped,
                _ => ConsumerGroupMessageState.NotRead,
            },
            message.Consumer.Length > 0 ? message.Consumer : null,
            message.Attempt,
            message.HasLeaseMsLeft ? TimeSpan.FromMilliseconds(message.LeaseMsLeft) : null,
            message.HasRetryAtMs ? DateTimeOffset.FromUnixTimeMilliseconds(message.RetryAtMs) : null
        )
        {
            SkippedAt = message.HasSkippedAtMs ? DateTimeOffset.FromUnixTimeMilliseconds(message.SkippedAtMs) : null,
            SkippedBy = message.SkippedBy.Length > 0 ? message.SkippedBy : null,
            Outcome = message.HasOutcome ? message.Outcome : null,
            IsFiltered = message.Filtered,
            IsSnoozed = message.Snoozed,
            IsBeforeFilterChange = message.FilterChanged,
            ThrottledBy = message.HasThrottledBy ? message.ThrottledBy : null,
        };

    public static ConsumerGroupDescription FromWire(GroupsDescribeResponse group) =>
        new()
        {
            Name = group.Group,
            Type = FromWire(group.Type),
            State = FromWire(group.State),
            Epoch = group.Epoch,
            Assignor = FromWire(group.Assignor),
            Start = GroupDefinitionMapping.FromWire(group.Start, group.HasStartTimeMs ? group.StartTimeMs : null),
            Settings = group.Settings is null ? null : GroupDefinitionMapping.FromWire(group.Settings),
            SnsSubscriptions = group.SnsTopic?.Subscriptions.Select(FromWire).ToArray(),
            KeepsKeyOrder = group.Order == GroupOrder.Key,
            Coordinator = group.HasCoordinator ? group.Coordinator : null,
            LastRebalance = group.HasLastRebalance ? group.LastRebalance : null,
            LastRebalanceAt = group.HasLastRebalanceMs ? DateTimeOffset.FromUnixTimeMilliseconds(group.LastRebalanceMs) : null,
            Members = [.. group.Members.Select(FromWire)],
            Positions = [.. group.Partitions.Select(FromWire)],
        };

    private static SnsQueueSubscription FromWire(SnsSubscription one) =>
        new(
            one.Id,
            one.Topic,
            one.Raw,
            one.HasFilterPolicy ? one.FilterPolicy : null,
            one.FiltersBody,
            one.HasDeadLetterTopic ? one.DeadLetterTopic : null
        );

    private static ConsumerGroupMember FromWire(GroupMember member) =>
        new(
            member.Member,
            member.HasInstanceId ? member.InstanceId : null,
            member.ClientHost,
            member.Epoch,
            [.. member.Topics],
            [.. member.Assignment.Select(partition => new PartitionName(partition.Topic, partition.Partition))]
        )
        {
            Client = member.HasClient ? member.Client : null,
            ClientId = member.HasClientId ? member.ClientId : null,
        };

    private static ConsumerGroupPosition FromWire(GroupPartition partition) =>
        new(
            new PartitionName(partition.Topic, partition.Partition),
            partition.HasMember ? partition.Member : null,
            partition.HasCommitted ? partition.Committed : null,
            partition.End,
            partition.Lag,
            TimeSpan.FromSeconds(partition.LagSeconds),
            partition.InFlight,
            partition.HasError ? partition.Error : null
        )
        {
            DeadLetterError = partition.HasDeadLetterError ? partition.DeadLetterError : null,
            Lost = partition.Lost,
            LagIsEstimate = partition.LagIsEstimate,
            ThrottledBy = partition.HasThrottledBy ? partition.ThrottledBy : null,
        };

    public static PartitionAssignor FromWire(Assignor assignor) =>
        assignor switch
        {
            Assignor.Range => PartitionAssignor.Range,
            Assignor.RoundRobin => PartitionAssignor.RoundRobin,
            Assignor.Single => PartitionAssignor.Single,
            _ => PartitionAssignor.Sticky,
        };

    public static ConsumerGroupType FromWire(GroupType type) =>
        type == GroupType.Shared ? ConsumerGroupType.Shared : ConsumerGroupType.Exclusive;

    private static ConsumerGroupState FromWire(GroupState state) =>
        state switch
        {
            GroupState.Stable => ConsumerGroupState.Stable,
            GroupState.Rebalancing => ConsumerGroupState.Rebalancing,
            GroupState.Paused => ConsumerGroupState.Paused,
            _ => ConsumerGroupState.Empty,
        };
}
