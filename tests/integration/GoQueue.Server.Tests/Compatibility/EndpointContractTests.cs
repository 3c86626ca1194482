using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Server.Security;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Compatibility;

/// <summary>The OpenAPI description, and the permission and audit flag of every REST route and gRPC method.</summary>
[Trait("Kind", "Contract")]
public sealed class EndpointContractTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        IndentSize = 1,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    [Fact]
    public async Task The_openapi_description_is_the_recorded_one()
    {
        string json = await fixture.Node.Http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative));
        JsonObject description = JsonNode.Parse(json)!.AsObject();
        description.Remove("servers"); // contains the port

        ContractSnapshot.Verify("openapi.json", Sorted(description)!.ToJsonString(Readable));
    }

    [Fact]
    public void The_permissions_are_the_recorded_ones()
    {
        // Of two endpoints with one name, routing picks the one with the lower order.
        IEnumerable<string> rows =
            from endpoint in fixture.Node.Host.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["*"]
            group endpoint by (Path: endpoint.RoutePattern.RawText, Method: method) into same
            let served = same.MinBy(static endpoint => endpoint.Order)
            select $"{same.Key.Path} {same.Key.Method}: {PermissionsOf(served)}{AuditOf(same.Key.Method, served)}";

        ContractSnapshot.Verify("permissions.txt", string.Join('\n', rows.Order(StringComparer.Ordinal)));
    }

    private static string PermissionsOf(RouteEndpoint endpoint) =>
        string.Join(" and ", endpoint.Metadata.Select(PermissionOf).OfType<string>().Distinct().Order(StringComparer.Ordinal));

    private static string? PermissionOf(object metadata) =>
        metadata switch
        {
            NeedsAttribute { Names: NeedsAttribute.Handler } need => $"{need.Action} on {need.Resource}",
            NeedsAttribute need => $"{need.Action} on {need.Resource} [{need.Names}]",
            NeedsAdminAttribute => "admin",
            NeedsNoRightAttribute => "authenticated",
            IAllowAnonymous => "anonymous",
            _ => null,
        };

    private static string AuditOf(string method, RouteEndpoint endpoint) => AccessMiddleware.IsAudited(method, endpoint) ? "; audited" : "";

    private static JsonNode? Sorted(JsonNode? node) =>
        node switch
        {
            JsonObject members => new JsonObject(
                members
                    .OrderBy(static member => member.Key, StringComparer.Ordinal)
                    .Select(static member => KeyValuePair.Create(member.Key, Sorted(member.Value)))
            ),
            JsonArray items => new JsonArray([.. items.Select(Sorted)]),
            _ => node?.DeepClone(),
        };
}
