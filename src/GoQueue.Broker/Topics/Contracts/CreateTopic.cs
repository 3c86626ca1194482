using GoQueue.Core;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <param name="Partitions">Null: the default, 3.</param>
public sealed record CreateTopic(string Name, int? Partitions, TopicSettingsPatch Settings)
{
    /// <summary>The creator, whose quotas the topic counts toward in addition to the tenant's.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>
    /// The replicas of each partition, preferred leader first; null lets the broker place them. An assignment that does not match the
    /// partition count, the replication factor or the brokers fails with InvalidArgument.
    /// </summary>
    public IReadOnlyList<NodeList>? Assignment { get; init; }

    /// <summary>True if the broker needs the topic for messages that it has accepted. Quotas do not block such a request.</summary>
    public bool IsForBroker { get; init; }

    /// <summary>Returns the request for the dead-letter topic of a topic.</summary>
    public static CreateTopic ForDeadLettersOf(TopicImage source) =>
        new(
            DeadLetterTopic.Of(source.Name),
            source.Partitions.Count,
            DeadLetterSettings.For(source.Settings) with
            {
                MinInSyncReplicas = ReplicationPolicy.TargetMinInSync(source.Settings),

                // The node's defaults must not make dead letters less safe than the messages of their source.
                FlushMode = TopicFlushMode.Flush,
                DeadLetter = true,
            }
        );
}
