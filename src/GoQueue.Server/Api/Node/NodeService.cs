using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary><c>goqueue.v1.Nodes</c> over gRPC.</summary>
internal sealed class NodeService(SettingsAdmin settings, ConnectionAdmin connections, DiagnosticsAdmin diagnostics, RatesEndpoint rates) : V1.Nodes.NodesBase
{
    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.ListSettingsResponse> ListSettings(V1.ListSettingsRequest request, ServerCallContext context) => settings.List(request).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.AlterSettingsResponse> AlterSettings(V1.AlterSettingsRequest request, ServerCallContext context) =>
        settings.AlterAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.ListConnectionsResponse> ListConnections(V1.ListConnectionsRequest request, ServerCallContext context) =>
        connections.List(context.GetHttpContext(), request).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.GetRatesResponse> GetRates(V1.GetRatesRequest request, ServerCallContext context) => Task.FromResult(rates.ToWire());

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.GetDiagnosticsResponse> GetDiagnostics(V1.GetDiagnosticsRequest request, ServerCallContext context) =>
        diagnostics.GetAsync(request, context.CancellationToken).AnswerAsync();
}
