using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>Converts the JSON bodies and query parameters of the group routes into request messages.</summary>
internal static class GroupRestRequests
{
    public static Result<V1.GroupsJoinRequest> Join(JoinBody body)
    {
        List<string> errors = [];
        V1.GroupsJoinRequest request = new()
        {
            Topics = { body.Topics.Select(static topic => topic ?? string.Empty) },
            Type = TypeOf(body.Type, errors),
            Assignor = EnumText.Read<Assignor>("assignor", body.Assignor, errors) switch
            {
                Assignor.Range => V1.Assignor.Range,
                Assignor.RoundRobin => V1.Assignor.RoundRobin,
                Assignor.Single => V1.Assignor.Single,
                _ => default,
            },
            Order = EnumText.Read<GroupOrder>("order", body.Order, errors) switch
            {
                GroupOrder.None => V1.GroupOrder.None,
                GroupOrder.Key => V1.GroupOrder.Key,
                _ => default,
            },
            Start = EnumText.Read<GroupStart>("start", body.Start, errors) == GroupStart.Latest ? V1.GroupStart.Latest : default,
        };
        if (body.SessionTimeoutMs is { } timeout)
        {
            request.SessionTimeoutMs = timeout;
        }

        if (body.InstanceId is { } instanceId)
        {
            request.InstanceId = instanceId;
        }

        if (body.JoinId is { } joinId)
        {
            request.JoinId = joinId;
        }

        return errors.Count > 0 ? new Error(ErrorCode.InvalidArgument, string.Join("; ", errors)) : request;
    }

    public static Result<V1.GroupsHeartbeatRequest> Heartbeat(HeartbeatBody body) =>
        new V1.GroupsHeartbeatRequest
        {
            Member = body.Member,
            Epoch = body.Epoch,
            WaitMs = body.WaitMs ?? 0,
            Owned = body.Owned is null
                ? null
                : new V1.OwnedPartitions
                {
                    Partitions =
                    {
                        body.Owned.Select(static one => new V1.AssignedPartition { Topic = one.Topic, Partition = one.Partition }),
                    },
                },
        };

    public static Result<V1.GroupsCommitRequest> Commit(CommitBody body)
    {
        if (body.Member is null != body.Epoch is null)
        {
            return new Error(ErrorCode.InvalidArgument, "member and epoch must be specified together");
        }

        List<string> errors = [];
        V1.GroupsCommitRequest request = new() { Type = TypeOf(body.Type, errors), Offsets = { body.Offsets.Select(ToWire) } };
        if (body is { Member: { } member, Epoch: { } epoch })
        {
            (request.Member, request.Epoch) = (member, epoch);
        }

        return errors.Count > 0 ? new Error(ErrorCode.InvalidArgument, errors[0]) : request;
    }

    public static void PriorityFilter(V1.GroupsPriorityStatsRequest request, QueryReader query)
    {
        if (query.Text("topic") is { } topic)
        {
            request.Topic = topic;
        }

        if (query.Text("group") is { } group)
        {
            request.Group = group;
        }
    }

    private static V1.CommittedOffset ToWire(CommittedBody body) =>
        new()
        {
            Topic = body.Topic,
            TopicId = body.TopicId ?? string.Empty,
            Partition = body.Partition,
            Offset = body.Offset,
        };

    private static V1.GroupType TypeOf(string? text, List<string> errors) =>
        EnumText.Read<GroupType>("type", text, errors) == GroupType.Shared ? V1.GroupType.Shared : V1.GroupType.Exclusive;
}
