using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Maps the broker's group types to and from the protobuf messages that gRPC and REST share. The API identifies topics by name, the broker
/// by ID.
/// </summary>
internal sealed class GroupMapping(IMetadataView metadata)
{
    /// <summary>Address of the caller, shown to operators.</summary>
    public static string HostOf(HttpContext http) =>
        (
            http.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : http.Connection.RemoteIpAddress
        )?.ToString() ?? string.Empty;

    /// <summary>Codes: InvalidTopicName, UnknownTopic, UnknownPartition.</summary>
    public Result<TopicPartition> Find(string topic, int partition)
    {
        if (!metadata.Image.TryGetTopic(topic, out TopicImage? image))
        {
            return metadata.Image.ValidateTopicName(topic) ?? new Error(ErrorCode.UnknownTopic, $"topic '{topic}' does not exist");
        }

        return PartitionLookup.IsPartitionOf(image, partition)
            ? new TopicPartition(image.Id, new PartitionIndex(partition))
            : PartitionLookup.Unknown(image, partition);
    }

    /// <summary>Resolves partitions and skips those that no longer exist, since no member can own them.</summary>
    public IReadOnlyList<TopicPartition> Existing(IEnumerable<(string Topic, int Partition)> partitions) =>
        [.. partitions.Select(one => Find(one.Topic, one.Partition)).Where(static found => found.IsOk).Select(static found => found.Value)];

    /// <summary>
    /// Resolves the offsets of a commit. Skips deleted topics: a topic re-created with the same name is a different topic, whose messages
    /// have not been read. Codes: those of <see cref="Find"/>, InvalidArgument.
    /// </summary>
    public Result<IReadOnlyList<CommittedPosition>> Positions(
        IEnumerable<(string Topic, string? TopicId, int Partition, long Offset)> offsets
    )
    {
        List<CommittedPosition> positions = [];
        foreach ((string topic, string? topicId, int partition, long offset) in offsets)
        {
            TopicId read = default;
            if (topicId is { Length: > 0 } && !TopicId.TryParse(topicId, out read))
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"the id of topic {topic}: use the 32 hexadecimal digits from an earlier response"
                );
            }

            if (metadata.Image.IsDeleted(read))
            {
                continue;
            }

            if (offset < 0)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"offset {offset} of partition {partition} of topic {topic}: use the next offset to read, which is 0 or more"
                );
            }

            if (!Find(topic, partition).TryGet(out TopicPartition found, out Error unknown))
            {
                return unknown;
            }

            if (read != default && read != found.Topic)
            {
                return new Error(ErrorCode.UnknownTopic, $"topic {topic} has the id {found.Topic}; the id {read} is unknown");
            }

            positions.Add(new CommittedPosition(found, new Offset(offset)));
        }

        return positions;
    }

    public V1.GroupsJoinResponse ToWire(Membership joined) =>
        new()
        {
            Member = joined.Member,
            Epoch = joined.Epoch,
            HeartbeatMs = (int)joined.HeartbeatInterval.TotalMilliseconds,
            Assignment = { Named(joined.Assignment) },
        };

    public V1.GroupsHeartbeatResponse ToWire(HeartbeatResult heard) =>
        new()
        {
            Epoch = heard.Epoch,
            Assignment = { Named(heard.Assignment) },
            Revoke = { Named(heard.Revoked) },
        };

    public V1.GroupsDescribeResponse ToWire(GroupDescription group)
    {
        V1.GroupsDescribeResponse wire = new()
        {
            Group = group.Group,
            Type = ToWire(group.Type),
            State = ToWire(group.State),
            Epoch = group.Epoch,
            Assignor = ToWire(group.Assignor),
            Start = GroupSettingsMapping.ToWire(group.Start, group.Settings),
            Settings = group.Settings is null ? null : GroupSettingsMapping.ToWire(group.Settings),
            SnsTopic = group.Settings?.SnsTopic is { } topic
                ? new() { Subscriptions = { topic.Subscriptions.Select(GroupSettingsMapping.ToWire) } }
                : null,
            Order = group.Order == GroupOrder.Key ? V1.GroupOrder.Key : V1.GroupOrder.None,
            Members = { group.Members.Select(ToWire) },
            Partitions = { group.Partitions.Select(ToWire) },
        };
        if (group.Coordinator is { } coordinator)
        {
            wire.Coordinator = coordinator.Value;
        }

        if (group.Settings?.StartTime is { } startTime)
        {
            wire.StartTimeMs = startTime.Value;
        }

        if (group.LastRebalance is { } reason)
        {
            (wire.LastRebalance, wire.LastRebalanceMs) = (reason, group.LastRebalanceAt.Value);
        }

        return wire;
    }

    /// <summary>Returns a page of the groups that the caller may see.</summary>
    public static V1.GroupsListResponse ToWire(HttpContext http, Authorizer access, NamePage page, IReadOnlyList<GroupSummary> groups)
    {
        NamePageContent<GroupSummary> content = page.Of(
            http,
            groups.Where(group => access.IsVisible(http, ResourceKind.Group, group.Group)),
            static group => group.Group
        );
        V1.GroupsListResponse wire = new() { Groups = { content.Page.Select(ToWire) }, Total = content.Total };
        if (content.Next is { } next)
        {
            wire.NextPageToken = next;
        }

        return wire;
    }

    private static V1.GroupSummary ToWire(GroupSummary group) =>
        new()
        {
            Group = group.Group,
            Type = ToWire(group.Type),
            State = ToWire(group.State),
            MemberCount = group.MemberCount,
            IsSnsTopic = group.IsSnsTopic,
        };

    public static V1.GroupsPriorityStatsResponse ToWire(IReadOnlyList<LaneStatistics> statistics)
    {
        V1.GroupsPriorityStatsResponse wire = new();
        foreach (LaneStatistics one in statistics)
        {
            V1.PriorityPartition partition = new() { Topic = one.Topic, Partition = one.Partition.Value };
            partition.Priorities.Add(
                one.Lanes.Select(static lane => new V1.PriorityFigures
                {
                    Priority = lane.Lane.ToString().ToLowerInvariant(),
                    Ready = lane.Ready,
                    InFlight = lane.InFlight,
                    DeliveredPerSecond = lane.DeliveredPerSecond,
                })
            );
            if (one.Group is { } group)
            {
                partition.Group = group;
            }

            if (one.Error.Code != ErrorCode.None)
            {
                partition.Error = one.Error.ToString();
            }

            wire.Partitions.Add(partition);
        }

        return wire;
    }

    public static PositionChange FromWire(V1.PositionChange change) =>
        new(
            new PartitionIndex(change.Partition),
            change.HasFromOffset ? new Offset(change.FromOffset) : Offset.None,
            new Offset(change.ToOffset)
        );

    public static V1.GroupsResetOffsetsResponse ToWire(IReadOnlyList<PositionChange> changes)
    {
        V1.GroupsResetOffsetsResponse wire = new();
        foreach (PositionChange change in changes)
        {
            V1.PositionChange one = new() { Partition = change.Partition.Value, ToOffset = change.To.Value };
            if (!change.From.IsNone)
            {
                one.FromOffset = change.From.Value;
            }

            wire.Partitions.Add(one);
        }

        return wire;
    }

    private V1.GroupMember ToWire(MemberDescription member)
    {
        V1.GroupMember wire = new()
        {
            Member = member.Member,
            ClientHost = member.ClientHost,
            Epoch = member.Epoch,
            Topics = { member.Topics },
            Assignment = { Named(member.Assignment) },
        };
        if (member.Client is { } client)
        {
            wire.Client = client;
        }

        if (member.Profile is { ClientId.Length: > 0 } profile)
        {
            wire.ClientId = profile.ClientId;
        }

        if (member.InstanceId is { } instance)
        {
            wire.InstanceId = instance;
        }

        return wire;
    }

    private static V1.GroupPartition ToWire(GroupPartition partition)
    {
        V1.GroupPartition wire = new()
        {
            Topic = partition.Topic,
            Partition = partition.Partition.Partition.Value,
            End = partition.End.Value,
            Lag = partition.Lag,
            LagSeconds = partition.LagMillis / 1000.0,
            InFlight = partition.InFlight,
            Lost = partition.Lost,
            LagIsEstimate = partition.IsLagEstimate,
        };
        if (partition.Limit.ToName() is { } limit)
        {
            wire.ThrottledBy = limit;
        }

        if (partition.Member is { } member)
        {
            wire.Member = member;
        }

        if (!partition.Committed.IsNone)
        {
            wire.Committed = partition.Committed.Value;
        }

        if (partition.Error.Code != ErrorCode.None)
        {
            wire.Error = partition.Error.ToString();
        }

        if (partition.DeadLetterError is { } refused)
        {
            wire.DeadLetterError = refused;
        }

        return wire;
    }

    public static V1.GroupsDescribeMessageResponse ToWire(MessageInGroup message)
    {
        V1.GroupsDescribeMessageResponse wire = new()
        {
            State = message.State switch
            {
                "waiting" => V1.GroupMessageState.Waiting,
                "in-work" => V1.GroupMessageState.InWork,
                "retrying" or "delayed" => V1.GroupMessageState.Retrying, // older clients would read a new value as "not read"
                "done" => V1.GroupMessageState.Done,
                "skipped" => V1.GroupMessageState.Skipped,
                _ => V1.GroupMessageState.Unspecified,
            },
            Snoozed = message.State == "delayed",
            Consumer = message.Consumer ?? string.Empty,
            Attempt = message.Attempt ?? 0,
            SkippedBy = message.SkippedBy ?? string.Empty,
            Filtered = message.Filtered is true,
            FilterChanged = message.FilterChanged is true,
        };
        if (message.LeaseMsLeft is { } left)
        {
            wire.LeaseMsLeft = left;
        }

        if (message.RetryAt is { } due)
        {
            wire.RetryAtMs = due;
        }

        if (message.SkippedAt is { } skipped)
        {
            wire.SkippedAtMs = skipped;
        }

        if (message.ThrottledBy is { } limit)
        {
            wire.ThrottledBy = limit;
        }

        if (message.Outcome is { } outcome)
        {
            wire.Outcome = outcome;
        }

        return wire;
    }

    public static GroupType FromWire(V1.GroupType type) => type == V1.GroupType.Shared ? GroupType.Shared : GroupType.Exclusive;

    public static Assignor FromWire(V1.Assignor assignor) =>
        assignor switch
        {
            V1.Assignor.Range => Assignor.Range,
            V1.Assignor.RoundRobin => Assignor.RoundRobin,
            V1.Assignor.Single => Assignor.Single,
            _ => Assignor.Sticky,
        };

    public static V1.Assignor ToWire(Assignor assignor) =>
        assignor switch
        {
            Assignor.Range => V1.Assignor.Range,
            Assignor.RoundRobin => V1.Assignor.RoundRobin,
            Assignor.Single => V1.Assignor.Single,
            _ => V1.Assignor.Sticky,
        };

    public static V1.GroupType ToWire(GroupType type) => type == GroupType.Shared ? V1.GroupType.Shared : V1.GroupType.Exclusive;

    private static V1.GroupState ToWire(GroupState state) =>
        state switch
        {
            GroupState.Stable => V1.GroupState.Stable,
            GroupState.Rebalancing => V1.GroupState.Rebalancing,
            GroupState.Paused => V1.GroupState.Paused,
            _ => V1.GroupState.Empty,
        };

    /// <summary>Adds topic names. Skips partitions of deleted topics, which have no name and no data.</summary>
    private IEnumerable<V1.AssignedPartition> Named(IReadOnlyList<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            if (metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic))
            {
                yield return new V1.AssignedPartition { Topic = topic.Name, Partition = partition.Partition.Value };
            }
        }
    }
}
