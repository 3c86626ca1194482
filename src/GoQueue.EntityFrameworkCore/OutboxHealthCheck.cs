using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Degraded while the outbox contains a message whose publish has failed.</summary>
internal sealed class OutboxHealthCheck<TContext>(OutboxStore<TContext> store) : IHealthCheck
    where TContext : DbContext
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await store.FindErrorAsync(cancellationToken).ConfigureAwait(false) is { } error
            ? HealthCheckResult.Degraded(error)
            : HealthCheckResult.Healthy();
}
