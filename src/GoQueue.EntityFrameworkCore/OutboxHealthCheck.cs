using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Reports the backlog, and the worst state among the context's databases.</summary>
internal sealed class OutboxHealthCheck<TContext>(OutboxDatabases<TContext> databases) : IHealthCheck
    where TContext : DbContext
{
    private const int FailuresUntilUnhealthy = 3;
    private const int MaxConcurrentQueries = 8;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ConcurrentBag<(HealthStatus Status, string Text)> problems = [];
        ConcurrentBag<OutboxBacklog> backlogs = [];
        if (databases.Problem is { } listing)
        {
            problems.Add((HealthStatus.Degraded, listing));
        }

        ParallelOptions parallel = new() { MaxDegreeOfParallelism = MaxConcurrentQueries, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(databases.Stores, parallel, CheckAsync).ConfigureAwait(false);

        long messages = backlogs.Sum(static backlog => backlog.Messages);
        double age = Math.Round(backlogs.Select(static backlog => backlog.OldestAge.TotalSeconds).DefaultIfEmpty().Max(), 1);
        string summary = $"{messages} messages wait, the oldest for {age} s";
        Dictionary<string, object> data = new(StringComparer.Ordinal) { ["backlog"] = messages, ["oldestAgeSeconds"] = age };
        if (problems.IsEmpty)
        {
            return HealthCheckResult.Healthy(summary, data);
        }

        (HealthStatus status, string text) = problems.MinBy(static problem => problem.Status);
        return new HealthCheckResult(status, $"{text}; {summary}", data: data);

        async ValueTask CheckAsync(OutboxStore<TContext> store, CancellationToken cancel)
        {
            // One tenant's database must not take the whole application out of service.
            HealthStatus failed = store.Tenant.Length == 0 ? context.Registration.FailureStatus : HealthStatus.Degraded;
            try
            {
                OutboxBacklog backlog = await store.MeasureAsync(cancel).ConfigureAwait(false);
                backlogs.Add(backlog);
                FailureStreak failures = store.LeaseFailures.Count > 0 ? store.LeaseFailures : store.RelayFailures;
                if (ProblemOf(store, failures, backlog) is { } problem)
                {
                    problems.Add((failures.Count >= FailuresUntilUnhealthy ? failed : HealthStatus.Degraded, $"{store.Name}: {problem}"));
                }
            }
            catch (Exception failure) when (!cancel.IsCancellationRequested)
            {
                problems.Add((failed, $"{store.Name}: the outbox cannot be read: {failure.Message}"));
            }
        }
    }

    private static string? ProblemOf(OutboxStore<TContext> store, FailureStreak failures, OutboxBacklog backlog) =>
        failures.Count > 0 ? $"the relay has failed {failures.Count} times in a row: {failures.LastError}"
        : backlog.Error is { } error ? error
        : !backlog.HasRelay && backlog.OldestAge > store.Options.LeaseDuration ? "no instance relays the outbox"
        : backlog.OldestAge > store.Options.MaxHealthyAge
            ? $"the oldest message is older than MaxHealthyAge ({store.Options.MaxHealthyAge})"
        : null;
}
