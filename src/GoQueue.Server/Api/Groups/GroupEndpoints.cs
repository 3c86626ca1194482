using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Groups;

/// <summary>The REST adapters of the group calls whose input has no equivalent request message.</summary>
internal sealed class GroupEndpoints(RestContext rest, BrokerPorts broker, GroupService groups)
{
    public async Task ListAsync(HttpContext context)
    {
        // Unknown query parameters are ignored for backward compatibility.
        QueryReader query = new(context.Request.Query, [.. NamePage.Parameters, .. context.Request.Query.Keys]);
        NamePage page = NamePage.Read(query, usualSize: null);
        if (query.Error is { } error)
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        await JsonReply.RespondAsync(context, await groups.ListAsync(page, context, context.RequestAborted), static response => response);
    }

    public async Task ResetOffsetsAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.ResetOffsetsBody) is not { } body)
        {
            return;
        }

        await rest.Stale.AwaitTopicAsync(context, body.Topic);
        if (context.Request.Query.ContainsKey("partition"))
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "partition belongs in the body; nothing was changed");
            return;
        }

        ResetTarget? target = new ResetTarget.Latest(); // ignored with a plan
        if (body.Planned?.Any(static one => one is null) == true)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "planned must not contain null");
            return;
        }

        if (
            (body.Planned is null || body.To is not null || body.Time is not null)
            && !ResetTargets.Read(body).TryGet(out target, out Error error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        ResetOffsetsRequest request = new(RestContext.GroupOf(context), body.Topic, target, body.DryRun ?? false)
        {
            Partition = body.Partition is { } partition ? new PartitionIndex(partition) : null,
            Planned = body
                .Planned?.Select(static one => new PositionChange(
                    new PartitionIndex(one.Partition),
                    one.From is { } from ? new Offset(from) : Offset.None,
                    new Offset(one.To)
                ))
                .ToArray(),
        };
        await JsonReply.RespondAsync(
            context,
            await GroupReset.RunAsync(broker, context, request, context.RequestAborted),
            GroupMapping.ToWire
        );
    }
}
