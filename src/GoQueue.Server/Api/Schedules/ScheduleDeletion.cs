using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schedules;

/// <summary>Deletes schedules for REST and gRPC, with dry-run support. Codes: UnknownTopic, UnknownSchedule, PreconditionFailed.</summary>
internal static class ScheduleDeletion
{
    public static async ValueTask<Result<V1.SchedulesDeleteResponse>> DeleteAsync(
        BrokerPorts broker,
        V1.SchedulesDeleteRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!broker.Describe(request.Topic).TryGet(out TopicImage? topic, out Error unknown))
        {
            return unknown;
        }

        Result<V1.Plan?> ran = await PlanRunner.RunAsync(
            request,
            async () =>
                (await broker.Api.Schedules.GetAsync(topic, request.Name, cancellationToken)).TryGet(
                    out ScheduleDescription? schedule,
                    out Error refused
                )
                    ? (PlannedChange[])[new PlannedChange($"schedule {request.Name}", RuleOf(schedule.Rule), null)]
                    : refused,
            () => broker.Api.Schedules.DeleteAsync(topic, request.Name, cancellationToken)
        );
        return ran.TryGet(out V1.Plan? plan, out Error error) ? new V1.SchedulesDeleteResponse { Plan = plan } : error;
    }

    private static string RuleOf(ScheduleRule rule) =>
        rule.Cron.Length > 0 ? $"{rule.Cron} {rule.TimeZone}" : $"every {TimeSpan.FromMilliseconds(rule.EveryMillis)}";
}
