using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;

namespace GoQueue.Testcontainers;

/// <summary>Builds a <see cref="GoQueueContainer"/>: one broker without authentication, on random host ports.</summary>
public sealed class GoQueueContainerBuilder : ContainerBuilder<GoQueueContainerBuilder, GoQueueContainer, IContainerConfiguration>
{
    /// <summary>The gRPC port inside the container.</summary>
    public const ushort GrpcPort = 9000;

    /// <summary>The REST port inside the container.</summary>
    public const ushort HttpPort = 8080;

    /// <summary>Creates a builder for a broker image, such as <c>goqueue:latest</c>.</summary>
    public GoQueueContainerBuilder(string image)
        : this(new ContainerConfiguration()) => DockerResourceConfiguration = Init().WithImage(image).DockerResourceConfiguration;

    private GoQueueContainerBuilder(IContainerConfiguration configuration)
        : base(configuration) => DockerResourceConfiguration = configuration;

    /// <inheritdoc/>
    protected override IContainerConfiguration DockerResourceConfiguration { get; }

    /// <summary>Sets a server option by name, such as <c>http.max-body-bytes</c>.</summary>
    public GoQueueContainerBuilder WithSetting(string key, string value) => WithCommand("--set", $"{key}={value}");

    /// <inheritdoc/>
    public override GoQueueContainer Build()
    {
        Validate();
        return new GoQueueContainer(DockerResourceConfiguration);
    }

    /// <inheritdoc/>
    protected override GoQueueContainerBuilder Init() =>
        base.Init()
            .WithPortBinding(GrpcPort, assignRandomHostPort: true)
            .WithPortBinding(HttpPort, assignRandomHostPort: true)
            .WithEnvironment("GOQUEUE_HTTP_ALLOWED_HOSTS", "*") // The engine's host name and the network aliases are not known here.
            .WithWaitStrategy(
                Wait.ForUnixContainer().UntilHttpRequestIsSucceeded(static request => request.ForPort(HttpPort).ForPath("/ready"))
            );

    /// <inheritdoc/>
    protected override GoQueueContainerBuilder Clone(IResourceConfiguration<CreateContainerParameters> resourceConfiguration) =>
        Merge(DockerResourceConfiguration, new ContainerConfiguration(resourceConfiguration));

    /// <inheritdoc/>
    protected override GoQueueContainerBuilder Clone(IContainerConfiguration resourceConfiguration) =>
        Merge(DockerResourceConfiguration, resourceConfiguration);

    /// <inheritdoc/>
    protected override GoQueueContainerBuilder Merge(IContainerConfiguration oldValue, IContainerConfiguration newValue) =>
        new(new ContainerConfiguration(oldValue, newValue));
}
