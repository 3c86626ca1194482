using GoQueue.Client;
using GoQueue.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.Hosting;

/// <summary>Checks the connection, the declarations and the consumers. A handler that waits for its topic is degraded.</summary>
internal sealed class GoQueueHealthCheck(
    IGoQueueClient client,
    StartupDeclarations declarations,
    GroupDeclarations groups,
    GoQueueHostedService service
) : IHealthCheck
{
    /// <summary>Sends a cheap request that needs a valid credential but no permission.</summary>
    public static Task PingAsync(IGoQueueClient client, CancellationToken cancellationToken) =>
        client.Admin.ListTopicsAsync("goqueue-health-check", cancellationToken);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        string? problem = declarations.Completion.IsCompletedSuccessfully
            ? service.Subscriptions.Select(static subscription => subscription.Problem).FirstOrDefault(static text => text is not null)
            : declarations.Problem ?? "connecting to the broker";
        if (problem is not null)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, problem);
        }

        try
        {
            await PingAsync(client, cancellationToken).ConfigureAwait(false);
            foreach (
                string topic in service.Subscriptions.Select(static one => one.Topic).Where(static name => !name.Contains('*')).Distinct()
            )
            {
                await client.Admin.DescribeTopicAsync(topic, cancellationToken).ConfigureAwait(false);
            }

            return await groups.FindUndeclaredFilterAsync(cancellationToken).ConfigureAwait(false) is { } filter
                ? HealthCheckResult.Degraded(filter)
                : HealthCheckResult.Healthy();
        }
        catch (GoQueueException failure)
        {
            return new HealthCheckResult(
                failure.Code == ErrorCode.UnknownTopic ? HealthStatus.Degraded : context.Registration.FailureStatus,
                failure.Message
            );
        }
    }
}
