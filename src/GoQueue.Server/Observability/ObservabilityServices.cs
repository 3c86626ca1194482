using GoQueue.Server.Observability.Metrics;
using GoQueue.Server.Observability.Rates;

namespace GoQueue.Server.Observability;

internal static class ObservabilityServices
{
    /// <summary>Registers the metrics endpoint and the rate history.</summary>
    public static void AddObservability(this IServiceCollection services)
    {
        services.AddMetrics();
        services.AddSingleton<MetricCollector>();
        services.AddSingleton<MetricsEndpoint>();
        services.AddSingleton<RateHistory>();
        services.AddHostedService(static all => all.GetRequiredService<RateHistory>());
    }
}
