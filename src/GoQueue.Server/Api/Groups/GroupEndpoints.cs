using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>Members and positions of consumer groups. Each translates and calls one operation of the broker; the answers are messages of the protocol in JSON.</summary>
internal sealed class GroupEndpoints(RestContext rest, BrokerPorts broker, GroupMapping mapping, GroupDeletion deletion)
{
    public async Task JoinAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.JoinBody) is not { } body)
        {
            return;
        }

        List<string> wrong = [];
        JoinRequest request = new(
            RestContext.GroupOf(context),
            [.. body.Topics.Select(static topic => topic ?? string.Empty)],
            EnumText.Read<GroupType>("type", body.Type, wrong) ?? GroupType.Exclusive,
            body.SessionTimeoutMs is { } timeout ? TimeSpan.FromMilliseconds(timeout) : null,
            body.InstanceId,
            GroupMapping.HostOf(context))
        {
            Client = context.Request.Headers.UserAgent.ToString(),
            JoinId = body.JoinId,
            Assignor = EnumText.Read<Assignor>("assignor", body.Assignor, wrong) ?? Assignor.Sticky,
            Order = EnumText.Read<GroupOrder>("order", body.Order, wrong),
            Start = EnumText.Read<GroupStart>("start", body.Start, wrong) ?? GroupStart.Earliest,
        };
        if (wrong.Count > 0)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, string.Join("; ", wrong));
            return;
        }

        await JsonReply.AnswerAsync(context, await broker.Groups.JoinAsync(request, context.RequestAborted), mapping.ToWire);
    }

    public async Task HeartbeatAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.HeartbeatBody) is { } body)
        {
            IReadOnlyList<TopicPartition>? owned = body.Owned is null ? null : mapping.Existing(body.Owned.Select(static one => (one.Topic, one.Partition)));
            HeartbeatRequest request = new(RestContext.GroupOf(context), body.Member, body.Epoch, owned) { MaxWait = TimeSpan.FromMilliseconds(body.WaitMs ?? 0) };
            Result<HeartbeatResult> assignment = await broker.Groups.HeartbeatAsync(request, context.RequestAborted);
            await JsonReply.AnswerAsync(context, rest.Access.RefuseAfterWait(context) is { } denied ? denied : assignment, mapping.ToWire);
        }
    }

    public async Task LeaveAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.LeaveBody) is { } body)
        {
            await AnswerAsync(context, await broker.Groups.LeaveAsync(RestContext.GroupOf(context), body.Member, context.RequestAborted));
        }
    }

    public async Task CommitAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.CommitBody) is not { } body)
        {
            return;
        }

        if (body.Member is null != body.Epoch is null)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "member and epoch must be specified together");
            return;
        }

        List<string> wrong = [];
        GroupType type = EnumText.Read<GroupType>("type", body.Type, wrong) ?? GroupType.Exclusive;
        if (wrong.Count > 0)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, wrong[0]);
            return;
        }

        if (!mapping.Positions(body.Offsets.Select(static one => (one.Topic, one.TopicId, one.Partition, one.Offset))).TryGet(out IReadOnlyList<CommittedPosition>? positions, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        MemberIdentity? member = body.Member is { } id ? new MemberIdentity(id, body.Epoch!.Value) : null;
        error = await broker.Groups.CommitAsync(new CommitRequest(RestContext.GroupOf(context), member, positions) { Type = type }, context.RequestAborted);
        await JsonReply.AnswerAsync(context, error.Code == ErrorCode.None ? new V1.GroupsCommitResponse() : error, static (V1.GroupsCommitResponse done) => done);
    }

    public async Task ListAsync(HttpContext context)
    {
        // Whatever else stands in the query was always ignored here.
        QueryReader query = new(context.Request.Query, [.. NamePage.Parameters, .. context.Request.Query.Keys]);
        NamePage page = NamePage.Read(query, usualSize: null);
        if (query.Error is { } mistake)
        {
            await Problem.WriteAsync(context, mistake);
            return;
        }

        await JsonReply.AnswerAsync(context, await broker.Groups.ListAsync(context.RequestAborted), groups => GroupMapping.ToWire(context, rest.Access, page, groups));
    }

    public async Task DescribeAsync(HttpContext context) =>
        await JsonReply.AnswerAsync(context, await broker.Groups.DescribeAsync(RestContext.GroupOf(context), context.RequestAborted), mapping.ToWire);

    public Task DeleteAsync(HttpContext context) =>
        PlannedCall.AnswerAsync(context, new V1.GroupsDeleteRequest { Group = RestContext.GroupOf(context) }, (request, cancellationToken) => deletion.DeleteAsync(context, request, cancellationToken));

    public async Task ResetOffsetsAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.ResetOffsetsBody) is not { } body)
        {
            return;
        }

        ResetTarget? target = new ResetTarget.Latest(); // not looked at with a plan
        if ((body.Planned is null || body.To is not null || body.Time is not null) && !ResetTargets.Read(body).TryGet(out target, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        ResetOffsetsRequest request = new(RestContext.GroupOf(context), body.Topic, target, body.DryRun ?? false)
        {
            Partition = body.Partition is { } partition ? new PartitionIndex(partition) : null,
            Planned = body.Planned?.Select(static one => new PositionChange(new PartitionIndex(one.Partition), one.From is { } from ? new Offset(from) : Offset.None, new Offset(one.To))).ToArray(),
        };
        await JsonReply.AnswerAsync(context, await GroupReset.RunAsync(broker, context, request, context.RequestAborted), GroupMapping.ToWire);
    }

    public async Task PauseAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.PauseBody) is { } body)
        {
            await PlannedCall.AnswerAsync(context, new V1.GroupsPauseRequest { Group = RestContext.GroupOf(context), Resume = body.Resume is true }, (request, gone) => GroupPause.ChangeAsync(broker, request, gone));
        }
    }

    /// <summary>204, or the problem.</summary>
    private static Task AnswerAsync(HttpContext context, Error error)
    {
        if (error.Code != ErrorCode.None)
        {
            return Problem.WriteAsync(context, error);
        }

        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }
}
