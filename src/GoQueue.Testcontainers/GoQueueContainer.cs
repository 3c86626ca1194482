using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;

namespace GoQueue.Testcontainers;

/// <summary>A broker in a container. It accepts requests once <c>StartAsync</c> completes.</summary>
public sealed class GoQueueContainer(IContainerConfiguration configuration) : DockerContainer(configuration)
{
    /// <summary>Returns the connection string for <c>AddGoQueue</c> and <c>GoQueueClient.Connect</c>.</summary>
    public string GetConnectionString() => $"Address={AddressOf(GoQueueContainerBuilder.GrpcPort).Authority};DirectConnection=true";

    /// <summary>Returns the base address of the REST API.</summary>
    public Uri GetHttpAddress() => AddressOf(GoQueueContainerBuilder.HttpPort);

    private Uri AddressOf(int port) => new UriBuilder(Uri.UriSchemeHttp, Hostname, GetMappedPublicPort(port)).Uri;
}
