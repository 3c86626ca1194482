using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Groups;

/// <summary><c>GET /v1/priority/stats</c>: what waits of each priority, by partition and group.</summary>
internal sealed class PriorityEndpoint(RestContext rest, BrokerPorts broker)
{
    private static readonly string[] Known = ["topic", "group"];

    public async Task HandleAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, Known);
        if (query.Error is { } wrong)
        {
            await Problem.WriteAsync(context, wrong);
            return;
        }

        await JsonReply.AnswerAsync(
            context,
            await PriorityStatistics.ReadAsync(broker, rest.Access, context, query.Text("topic"), query.Text("group")),
            GroupMapping.ToWire);
    }
}
