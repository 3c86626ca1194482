using System.Reflection;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds GoQueue brokers to an Aspire app host.</summary>
public static class GoQueueResourceBuilderExtensions
{
    private static readonly string Image = typeof(GoQueueResource)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(static attribute => attribute.Key == "GoQueueImage")
        .Value!;

    /// <summary>Adds a broker without authentication, with a health check and a dashboard link to its web console.</summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The gRPC port on the host; null picks a free port.</param>
    /// <param name="httpPort">The REST and console port on the host; null picks a free port.</param>
    public static IResourceBuilder<GoQueueResource> AddGoQueue(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int? port = null,
        int? httpPort = null
    ) =>
        builder
            .AddResource(new GoQueueResource(name))
            .WithImage(Image)
            .WithEndpoint(port: port, targetPort: 9000, name: GoQueueResource.GrpcEndpointName)
            .WithHttpEndpoint(port: httpPort, targetPort: 8080, name: GoQueueResource.HttpEndpointName)
            .WithEnvironment("GOQUEUE_HTTP_ALLOWED_HOSTS", string.Join(',', name, name + ".dev.internal"))
            .WithHttpHealthCheck("/ready", endpointName: GoQueueResource.HttpEndpointName)
            .WithUrlForEndpoint(GoQueueResource.HttpEndpointName, static _ => new ResourceUrlAnnotation
            {
                Url = "/console",
                DisplayText = "Console",
            });

    /// <summary>Keeps the broker's data in a named volume between runs.</summary>
    /// <param name="name">The volume name; null derives it from the names of the application and the resource.</param>
    public static IResourceBuilder<GoQueueResource> WithDataVolume(this IResourceBuilder<GoQueueResource> builder, string? name = null) =>
        builder.WithVolume(name ?? VolumeNameGenerator.Generate(builder, "data"), "/var/lib/goqueue");

    /// <summary>Sets a server option by name, such as <c>http.max-body-bytes</c>.</summary>
    public static IResourceBuilder<GoQueueResource> WithSetting(this IResourceBuilder<GoQueueResource> builder, string key, string value) =>
        builder.WithArgs("--set", $"{key}={value}");
}
