using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Security;
using GoQueue.Server.Tests.Fixtures;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

/// <summary>What each REST route and gRPC method needs stands beside it. A forgotten one is for admins only, and named here.</summary>
public sealed class DeclarationTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private IEnumerable<RouteEndpoint> Endpoints =>
        fixture.Node.Host.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();

    [Fact]
    public void Every_endpoint_declares_what_its_caller_needs()
    {
        Assert.True(Endpoints.Count() > 100, "the endpoints were not found");
        Assert.Empty(
            Endpoints
                .Where(static endpoint =>
                    !endpoint.Metadata.Any(static one =>
                        one is NeedsAttribute or NeedsAdminAttribute or NeedsNoRightAttribute or IAllowAnonymous
                    )
                )
                .Select(static endpoint => $"{NameOf(endpoint)}: add .Needs(...) to its entry in the call table")
        );
    }

    [Fact]
    public void Names_are_where_the_declarations_say() =>
        Assert.Empty(
            from endpoint in Endpoints
            from need in endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>()
            where need.Names.Length > 0 && need.Resource != ResourceKind.Cluster && !IsThere(endpoint, need.Names)
            select $"{NameOf(endpoint)} has no {need.Names}"
        );

    private static bool IsThere(RouteEndpoint endpoint, string names) =>
        endpoint.RoutePattern.GetParameter(names) is not null
        || (endpoint.Metadata.GetMetadata<EndpointDoc>()?.Body is { } body && BodyResourceNames.Has(body.Type, names))
        || (
            endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is { } grpc
            && BodyResourceNames.Has(grpc.Method.GetType().GetGenericArguments()[0], names)
        );

    private static string NameOf(RouteEndpoint endpoint) =>
        $"{string.Join(',', endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? [])} {endpoint.RoutePattern.RawText}";
}
