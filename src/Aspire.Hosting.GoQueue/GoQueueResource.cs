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

    /// <summary>The connection string for <c>AddGoQueue</c> and <c>GoQueueClient.Connect</c>.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"Address={GrpcEndpoint.Property(EndpointProperty.HostAndPort)};DirectConnection=true");
}
