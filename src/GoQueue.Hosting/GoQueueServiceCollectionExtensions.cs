using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds GoQueue to an application's services.</summary>
public static class GoQueueServiceCollectionExtensions
{
    private const string OutboxMeterName = "GoQueue.EntityFrameworkCore";

    /// <summary>
    /// Registers the client, <see cref="IMessagePublisher"/>, a health check and the service that runs the handlers. Settings come from the
    /// configuration section <c>GoQueue</c> and the connection string <c>goqueue</c>. Repeated calls configure the same client.
    /// </summary>
    public static GoQueueBuilder AddGoQueue(this IServiceCollection services, Action<GoQueueOptions>? configure = null)
    {
        if (!services.Any(static service => service.ServiceType == typeof(HostSettings)))
        {
            AddServices(services);
        }

        if (configure is not null)
        {
            services.Configure(configure);
        }

        return new GoQueueBuilder(services);
    }

    /// <summary>Adds GoQueue with a connection string, or with the name of an entry in <c>ConnectionStrings</c>.</summary>
    public static GoQueueBuilder AddGoQueue(
        this IServiceCollection services,
        string connectionString,
        Action<GoQueueOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        return services.Configure<GoQueueOptions>(options => options.ConnectionString = connectionString).AddGoQueue(configure);
    }

    /// <summary>Adds GoQueue with the settings of a configuration section, or of the <c>GoQueue</c> section of a configuration root.</summary>
    public static GoQueueBuilder AddGoQueue(
        this IServiceCollection services,
        IConfiguration configuration,
        Action<GoQueueOptions>? configure = null
    ) => services.Configure<GoQueueOptions>(options => options.Configuration = configuration).AddGoQueue(configure);

    /// <summary>Adds GoQueue's spans and metrics to the application's tracer and meter providers.</summary>
    public static TBuilder WithGoQueue<TBuilder>(this TBuilder builder)
        where TBuilder : IOpenTelemetryBuilder
    {
        builder.Services.ConfigureOpenTelemetryTracerProvider(static tracing => tracing.AddSource(GoQueueTelemetry.SourceName));
        builder.Services.ConfigureOpenTelemetryMeterProvider(static metrics =>
            metrics.AddMeter(GoQueueTelemetry.MeterName, OutboxMeterName)
        );
        return builder;
    }

    private static void AddServices(IServiceCollection services)
    {
        services.AddOptions();
        services.AddSingleton(static provider => new HostSettings(
            provider.GetRequiredService<IOptions<GoQueueOptions>>().Value,
            provider.GetService<IConfiguration>()
        ));
        services.TryAddSingleton(static provider => provider.GetRequiredService<HostSettings>().ReadClientOptions());
        services.TryAddSingleton(static provider =>
            provider
                .GetRequiredService<HostSettings>()
                .Connect(provider.GetRequiredService<GoQueueClientOptions>(), provider.GetRequiredService<ILoggerFactory>())
        );
        services.TryAddSingleton<IGoQueueClient>(static provider => provider.GetRequiredService<GoQueueClient>());
        services.TryAddSingleton(static provider =>
            provider
                .GetRequiredService<IGoQueueClient>()
                .CreateProducer(provider.GetRequiredService<HostSettings>().Options.Producer with { GenerateJobIds = true })
        );
        services.TryAddSingleton<IMessageSerializer>(static provider => new JsonMessageSerializer(
            provider.GetRequiredService<HostSettings>().Options.Json
        ));
        services.TryAddSingleton<IMessagePublisher, MessagePublisher>();
        services.AddSingleton<MessageEncoder>();
        services.AddSingleton<HostingLog>();
        services.AddSingleton(static provider => new GroupDeclarations(
            provider.GetRequiredService<IGoQueueClient>(),
            provider.GetRequiredService<HostSettings>(),
            provider.GetService<IHostEnvironment>(),
            provider.GetRequiredService<HostingLog>()
        ));
        services.AddSingleton<StartupDeclarations>();
        services.AddSingleton<GoQueueHostedService>();
        services.AddHostedService(static provider => provider.GetRequiredService<GoQueueHostedService>());
        services
            .AddHealthChecks()
            .AddCheck<GoQueueHealthCheck>("goqueue", failureStatus: null, tags: ["ready"], timeout: TimeSpan.FromSeconds(10));
    }
}
