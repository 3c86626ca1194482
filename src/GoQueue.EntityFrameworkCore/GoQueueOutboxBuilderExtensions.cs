using GoQueue.EntityFrameworkCore;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the transactional outbox.</summary>
public static class GoQueueOutboxBuilderExtensions
{
    /// <summary>Adds the relay and the health check of a context whose model calls <c>AddGoQueueOutbox</c>.</summary>
    public static GoQueueBuilder AddOutbox<TContext>(this GoQueueBuilder builder, Action<OutboxOptions>? configure = null)
        where TContext : DbContext
    {
        IServiceCollection services = builder.Services;
        string name = OutboxDatabases<TContext>.OptionsName;
        services.Configure<OutboxOptions>(name, options => configure?.Invoke(options));
        if (services.Any(static service => service.ServiceType == typeof(OutboxDatabases<TContext>)))
        {
            return builder;
        }

        services
            .AddOptions<OutboxOptions>(name)
            .Validate(static options => options.BatchSize is >= 1 and <= 1000, "Outbox BatchSize must be between 1 and 1000")
            .Validate(static options => options.MaxHealthyAge > TimeSpan.Zero, "Outbox MaxHealthyAge must be greater than zero")
            .Validate(static options => IsInRange(options.PollInterval, 1), "Outbox PollInterval must be between 1 ms and an hour")
            .Validate(static options => IsInRange(options.RetryBackoff, 1), "Outbox RetryBackoff must be between 1 ms and an hour")
            .Validate(static options => IsInRange(options.LeaseDuration, 1000), "Outbox LeaseDuration must be between 1 s and an hour");
        services.TryAddSingleton<OutboxWriter>();
        services.TryAddSingleton<OutboxLog>();
        services.TryAddSingleton<PublishedMessageFinder>();
        services.AddSingleton<OutboxDatabases<TContext>>();
        services.AddSingleton<IOutboxDatabases>(static provider => provider.GetRequiredService<OutboxDatabases<TContext>>());
        services.AddSingleton<OutboxMetrics<TContext>>();
        services.AddHostedService<OutboxService<TContext>>();
        services.AddHealthChecks().AddCheck<OutboxHealthCheck<TContext>>($"goqueue-outbox-{typeof(TContext).Name}");
        return builder;
    }

    private static bool IsInRange(TimeSpan value, int minMillis) => value.TotalMilliseconds >= minMillis && value.TotalHours <= 1;
}
