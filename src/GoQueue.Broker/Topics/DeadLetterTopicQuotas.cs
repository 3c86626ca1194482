using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>Enforces the topic and partition quotas when a client creates, restores or expands a dead-letter topic.</summary>
/// <remarks>
/// The metadata state machine exempts these topics by name, and must keep doing so to replay existing logs. This check therefore runs
/// before the proposal. Each node runs one such request at a time, so concurrent requests exceed a quota by at most one request per other
/// node.
/// </remarks>
internal sealed class DeadLetterTopicQuotas(BrokerEnvironment environment)
{
    private readonly SemaphoreSlim gate = new(1, 1);

    /// <summary>Proposes any topic command of a client, unless it exceeds a quota.</summary>
    public async ValueTask<Result<MetadataOutcome>> ProposeAsync(
        IMetadataLog metadata,
        MetadataCommand command,
        CancellationToken cancellationToken
    )
    {
        if (!NeedsCheck(metadata.Image, command))
        {
            return await metadata.ProposeAsync(command, cancellationToken);
        }

        await gate.EnterAsync(cancellationToken);
        try
        {
            Error? error = await environment.CatchUpAsync(cancellationToken)
                ?? MetadataState.CheckQuotasWithoutExemption(metadata.Image, command);

            // Not cancellable: a client that disconnects must not release the gate while its proposal is in flight.
            return error is { } rejected ? rejected : await metadata.ProposeAsync(command, CancellationToken.None);
        }
        finally
        {
            gate.Release();
        }
    }

    private static bool NeedsCheck(MetadataImage image, MetadataCommand command) =>
        image.Quotas.Count > 0
        && command switch
        {
            CreateTopicCommand create => DeadLetterTopic.IsDeadLetterTopic(create.Name),
            RestoreTopicCommand restore => DeadLetterTopic.IsDeadLetterTopic(restore.Name),
            AddPartitionsCommand add => image.TryGetTopic(add.Topic, out TopicImage? topic)
                && DeadLetterTopic.IsDeadLetterTopic(topic.Name),
            _ => false,
        };
}
