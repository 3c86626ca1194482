using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// Changes topic settings and partition counts for REST and gRPC, with dry-run support. Codes: those of <see cref="ITopicRequests"/>, and
/// PreconditionFailed.
/// </summary>
internal sealed class TopicChanges(ITopicRequests topics, PlanRunner plans)
{
    public ValueTask<Result<Planned<TopicImage>>> AlterAsync(
        V1.IPlannedRequest choice,
        string name,
        TopicSettingsPatch settings,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            choice,
            name,
            expectedVersion,
            (port, version) => port.AlterAsync(name, settings, version, cancellationToken),
            cancellationToken
        );

    public ValueTask<Result<Planned<TopicImage>>> AddPartitionsAsync(
        V1.IPlannedRequest choice,
        string name,
        int total,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            choice,
            name,
            expectedVersion,
            (port, version) => port.AddPartitionsAsync(name, total, version, cancellationToken),
            cancellationToken
        );

    private async ValueTask<Result<Planned<TopicImage>>> ChangeAsync(
        V1.IPlannedRequest choice,
        string name,
        long? expectedVersion,
        Func<ITopicRequests, long?, ValueTask<Result<TopicImage>>> change,
        CancellationToken cancellationToken
    )
    {
        if (!choice.DryRun && choice.Plan.Length == 0)
        {
            return (await change(topics, expectedVersion)).TryGet(out TopicImage? changed, out Error error)
                ? new Planned<TopicImage>(null, changed)
                : error;
        }

        // Pin the version that the plan was checked against. Without a version, the operation would retry internally and skip the check.
        return await plans.RunAsync(
            choice,
            acts => change(acts.Topics, expectedVersion ?? (acts.Image.TryGetTopic(name, out TopicImage? topic) ? topic.Version : null)),
            cancellationToken
        );
    }
}
