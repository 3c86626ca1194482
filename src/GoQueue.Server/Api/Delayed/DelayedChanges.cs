using System.Globalization;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Delayed;

/// <summary>
/// Cancels and reschedules delayed messages for REST and gRPC, with dry-run support. Codes: those of <see cref="IDelayedRequests"/>, and
/// PreconditionFailed.
/// </summary>
internal static class DelayedChanges
{
    /// <param name="find">Looks up the target message.</param>
    /// <param name="cancel">Cancels the target message.</param>
    public static async ValueTask<Result<V1.DelayedCancelResponse>> CancelAsync(
        V1.IPlannedRequest choice,
        TopicImage topic,
        Func<ValueTask<Result<WaitingMessage>>> find,
        Func<ValueTask<Error>> cancel
    ) =>
        (await PlanRunner.RunAsync(choice, () => PlanAsync(topic, find, null), cancel)).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.DelayedCancelResponse { Plan = plan }
            : error;

    /// <param name="deliverAt">The new delivery time. All past times mean "immediately", so such a plan stays valid later.</param>
    /// <param name="now">The current time on the delivery clock.</param>
    /// <param name="find">Looks up the target message.</param>
    /// <param name="move">Reschedules the target message.</param>
    public static async ValueTask<Result<V1.DelayedMoveResponse>> MoveAsync(
        V1.IPlannedRequest choice,
        TopicImage topic,
        UnixMillis deliverAt,
        UnixMillis now,
        Func<ValueTask<Result<WaitingMessage>>> find,
        Func<ValueTask<Error>> move
    ) =>
        (
            await PlanRunner.RunAsync(
                choice,
                () => PlanAsync(topic, find, deliverAt <= now ? "delivered immediately" : DueAt(deliverAt)),
                move
            )
        ).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.DelayedMoveResponse { Plan = plan }
            : error;

    private static async ValueTask<Result<IReadOnlyList<PlannedChange>>> PlanAsync(
        TopicImage topic,
        Func<ValueTask<Result<WaitingMessage>>> find,
        string? then
    ) =>
        (await find()).TryGet(out WaitingMessage message, out Error gone)
            ? DueAt(message.DeliverAt) == then
                ? (PlannedChange[])[]
                : (PlannedChange[])
                    [
                        new PlannedChange(
                            $"delayed message {topic.Name}/{message.Partition.Value}/{message.Offset.Value}",
                            DueAt(message.DeliverAt),
                            then
                        ),
                    ]
            : gone;

    private static string DueAt(UnixMillis time) =>
        string.Create(CultureInfo.InvariantCulture, $"due {DateTimeOffset.FromUnixTimeMilliseconds(time.Value):u}");
}
