using GoQueue.Server.Observability;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>What the node that is asked says of itself: <c>/v1/admin/config</c>, <c>/connections</c> and <c>/diagnostics</c>.</summary>
internal sealed class NodeEndpoints(RestContext rest, SettingsAdmin settings, ConnectionAdmin connections, DiagnosticsAdmin diagnostics)
{
    public Task ListSettingsAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ["key"]);
        V1.ListSettingsRequest request = new();
        if (query.Text("key") is { } key)
        {
            request.Keys.Add(key);
        }

        return query.Error is { } mistake ? Problem.WriteAsync(context, mistake) : JsonReply.AnswerAsync(context, settings.List(request), static answer => answer);
    }

    public async Task AlterSettingsAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.AlterSettingsRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, settings.AlterAsync, static answer => answer);
        }
    }

    public Task ListConnectionsAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ["limit"]);
        V1.ListConnectionsRequest request = new() { Limit = query.Number("limit", 0, 1, ConnectionAdmin.MostAtOnce) };
        return query.Error is { } mistake
            ? Problem.WriteAsync(context, mistake)
            : JsonReply.AnswerAsync(context, connections.List(context, request), static answer => answer);
    }

    public async Task GetDiagnosticsAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ["logLines"]);
        V1.GetDiagnosticsRequest request = new() { LogLines = query.Number("logLines", 0, 1, RecentLog.Capacity) };
        await (query.Error is { } mistake
            ? Problem.WriteAsync(context, mistake)
            : JsonReply.AnswerAsync(context, await diagnostics.GetAsync(request, context.RequestAborted), static answer => answer));
    }
}
