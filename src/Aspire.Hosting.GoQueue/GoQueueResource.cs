namespace Aspire.Hosting.ApplicationModel;

/// <summary>A single GoQueue broker in a container.</summary>
public sealed class GoQueueResource(string name) : ContainerResource(name), IResourceWithConnectionString
{
    internal const string GrpcEndpointName = "grpc";
    internal const string HttpEndpointName = "http";

    /// <summary>The endpoint of the .NET and TypeScript clients.</summary>
    public EndpointReference GrpcEndpoint => new(this, GrpcEndpointName);

    /// <summary>The endpoint of the REST API, the Python client and the web console.</summary>
    public EndpointReference HttpEndpoint => new(this, HttpEndpointName);

    /// <summary>The connection string for the .NET, TypeScript and Python clients.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"Address={GrpcEndpoint.Property(EndpointProperty.HostAndPort)};DirectConnection=true;Http={HttpUrl}");

    /// <summary>The host of the gRPC endpoint.</summary>
    public EndpointReferenceExpression Host => GrpcEndpoint.Property(EndpointProperty.Host);

    /// <summary>The port of the gRPC endpoint.</summary>
    public EndpointReferenceExpression Port => GrpcEndpoint.Property(EndpointProperty.Port);

    private EndpointReferenceExpression HttpUrl => HttpEndpoint.Property(EndpointProperty.Url);

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [
            new("Host", ReferenceExpression.Create($"{Host}")),
            new("Port", ReferenceExpression.Create($"{Port}")),
            new("Address", ReferenceExpression.Create($"{GrpcEndpoint.Property(EndpointProperty.HostAndPort)}")),
            new("Uri", ReferenceExpression.Create($"{HttpUrl}")),
        ];
}
