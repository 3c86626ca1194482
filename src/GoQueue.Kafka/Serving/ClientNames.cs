using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Transactions;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// The single point that translates topic and group names between the client's tenant-local form and the internal cluster-wide form. It
/// also authorizes access. A denial depends only on the name, never on whether the resource exists.
/// </summary>
internal sealed class ClientNames(IKafkaBroker broker, IKafkaClient client)
{
    /// <summary>The principal whose quotas are charged for resources that the client creates.</summary>
    public Creator Creator => client.Creator;

    public LatestMetadata Latest { get; } = new(broker);

    /// <summary>Returns the name of a topic in the metrics, without authorizing anything.</summary>
    public string InternalTopic(string name) => client.ToInternal(name);

    /// <inheritdoc cref="IKafkaClient.HidesLag"/>
    public bool HidesLag(string group, string topic) => client.HidesLag(group, topic);

    /// <summary>Records one entry of an administrative request in the audit log, because the entries can have different results.</summary>
    public void AuditEntry(string name, KafkaError error, string details = "") =>
        client.AuditChange($"{(error == KafkaError.None ? "ok" : error)}: {name}{details}");

    /// <summary>Authorizes the producer ID of a batch outside of transactions.</summary>
    public KafkaError Producer(ProducerId producer) => client.AuthorizeProducer(producer)?.Code.ToKafka() ?? KafkaError.None;

    /// <summary>Resolves and authorizes a topic by its client-facing name.</summary>
    public KafkaError Find(string name, AccessActions action, out TopicImage? topic) => Find(name, action.ToOperation(), out topic);

    public KafkaError Find(string name, AclOperation operation, out TopicImage? topic)
    {
        string inner = client.ToInternal(name);
        topic = null;
        return client.Authorize(operation, ResourceKind.Topic, inner) is not null ? KafkaError.TopicAuthorizationFailed
            : broker.Image.TryGetTopic(inner, out topic) ? KafkaError.None
            : TopicName.ValidateQualified(inner) is not null ? KafkaError.InvalidTopic
            : KafkaError.UnknownTopicOrPartition;
    }

    /// <summary>Resolves and authorizes a topic by ID, which newer clients send instead of the name.</summary>
    public KafkaError Find(Guid id, AccessActions action, out TopicImage? topic)
    {
        bool isAllowed =
            broker.Image.TryGetTopic(new TopicId(id), out TopicImage? found)
            && client.Authorize(action, ResourceKind.Topic, found.Name) is null;
        topic = isAllowed ? found : null; // a response must not reveal the name of a denied topic
        return isAllowed ? KafkaError.None : KafkaError.UnknownTopicId;
    }

    /// <summary>Resolves a topic by name or by ID, whichever the client sent. A denied ID is unknown unless the topic is visible.</summary>
    public KafkaError Find(string? name, Guid id, AccessActions action, out TopicImage? topic) =>
        name is { Length: > 0 } ? Find(name, action, out topic)
        : Find(id, action, out topic) == KafkaError.None ? KafkaError.None
        : IsTopicVisible(new TopicId(id), out _) ? KafkaError.TopicAuthorizationFailed
        : KafkaError.UnknownTopicId;

    /// <summary>Resolves a partition of a topic that <see cref="Find(string, AccessActions, out TopicImage)"/> has looked up.</summary>
    public static KafkaError FindPartition(KafkaError lookup, TopicImage? topic, int index, out TopicPartition partition)
    {
        partition = new TopicPartition(topic?.Id ?? default, new PartitionIndex(index));
        return lookup == KafkaError.TopicAuthorizationFailed || (index >= 0 && index < topic?.Partitions.Count)
            ? lookup
            : KafkaError.UnknownTopicOrPartition;
    }

    /// <summary>Authorizes a subscription. The topics need not exist. Names that no topic can have are omitted.</summary>
    /// <param name="topics">The distinct internal names, in ordinal order.</param>
    public KafkaError Subscribe(IEnumerable<string> names, out string[] topics)
    {
        topics = [];
        SortedSet<string> valid = new(StringComparer.Ordinal);
        foreach (string inner in names.Select(client.ToInternal))
        {
            if (client.Authorize(AccessActions.Consume, AclOperation.Describe, ResourceKind.Topic, inner) is not null)
            {
                return KafkaError.TopicAuthorizationFailed;
            }

            if (broker.Image.ValidateTopicName(inner) is null)
            {
                valid.Add(inner);
            }
        }

        topics = [.. valid];
        return KafkaError.None;
    }

    /// <summary>Returns the bit field of the operations that the client may perform on a resource (KIP-430).</summary>
    /// <param name="name">The internal name.</param>
    public int AuthorizedOperations(bool isRequested, ResourceKind kind, string name = "") =>
        isRequested ? ResourceOperations.AllowedFor(client, kind, name) : int.MinValue;

    /// <summary>Like <see cref="AuthorizedOperations"/>, for a client-facing group name.</summary>
    public int GroupOperations(bool isRequested, string name) =>
        isRequested && Group(name, AccessActions.Describe, out string group) == KafkaError.None
            ? ResourceOperations.AllowedFor(client, ResourceKind.Group, group)
            : int.MinValue;

    /// <summary>Returns all topics visible to the client.</summary>
    public IEnumerable<TopicImage> Topics() => broker.Image.Topics.Where(topic => client.IsVisible(ResourceKind.Topic, topic.Name));

    /// <summary>Like <see cref="Topics"/>, without the logs of SNS topics, which a regular expression must not match.</summary>
    public IEnumerable<TopicImage> ListedTopics() => Topics().Where(static topic => !SnsLogs.IsLog(topic.Settings));

    /// <summary>Returns whether the topic is visible to the client, along with its client-facing name.</summary>
    public bool IsTopicVisible(TopicId id, out string name)
    {
        name = broker.Image.TryGetTopic(id, out TopicImage? topic) ? ToExternal(topic.Name) : string.Empty;
        return topic is not null && client.IsVisible(ResourceKind.Topic, topic.Name);
    }

    public bool IsTopicVisible(string topic) => client.IsVisible(ResourceKind.Topic, topic);

    /// <summary>Converts a client-facing name to the internal name.</summary>
    public string ToInternal(string name) => client.ToInternal(name);

    public string ToInternal(TopicId id) => broker.Image.TryGetTopic(id, out TopicImage? topic) ? topic.Name : string.Empty;

    /// <summary>Resolves and authorizes a group name. The group need not exist.</summary>
    /// <param name="group">The internal name.</param>
    public KafkaError Group(string name, AccessActions action, out string group) => Group(name, action, action.ToOperation(), out group);

    public KafkaError Group(string name, AccessActions action, AclOperation operation, out string group)
    {
        group = EscapedGroupName.Of(name, broker.Image, client.ToInternal);
        return client.Authorize(action, operation, ResourceKind.Group, group) is null
            ? KafkaError.None
            : KafkaError.GroupAuthorizationFailed;
    }

    /// <summary>
    /// Authorizes the effect of a change to a whole group. Kafka requires no permission on the group's topics, so only a deny ACL counts.
    /// </summary>
    /// <param name="group">The internal name.</param>
    public async ValueTask<KafkaError> AuthorizeTopicsOfAsync(string group, CancellationToken cancellationToken)
    {
        if (!client.IsTopicDenied(client.ToInternal("*")))
        {
            return KafkaError.None;
        }

        if (await Latest.FindGroupAsync(group, cancellationToken) is { IsOk: false, Error.Code: var missing })
        {
            return missing == ErrorCode.MetadataUnavailable ? missing.ToGroupError() : KafkaError.None;
        }

        return !(await GroupTopics.FindAsync(broker.Groups, () => broker.Image, group, cancellationToken)).TryGet(
                out string[]? topics,
                out Error error
            )
                ? error.Code.ToGroupError()
            : client.RejectsByDenyRule(AccessActions.Describe, topics) ? KafkaError.GroupAuthorizationFailed
            : KafkaError.None;
    }

    /// <summary>Authorizes a request that names a member. The member need not exist.</summary>
    /// <param name="group">The internal name.</param>
    /// <param name="id">Null or empty if the request names no member.</param>
    public async ValueTask<KafkaError> AuthorizeMemberAsync(string group, string? id, MemberUse use, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(id) || client.MemberOwner.IsNone)
        {
            return KafkaError.None;
        }

        // The broker would find a member that has just joined through another node, so the authorization must find it too.
        bool isKnown = broker.Image.TryGetGroup(group, out GroupImage? image) && image.FindMember(id, use) is not null;
        if (!isKnown && await Latest.CatchUpAsync(cancellationToken) is { Code: not ErrorCode.None } unavailable)
        {
            return unavailable.Code.ToGroupError();
        }

        return broker.Image.TryGetGroup(group, out image) && client.AuthorizeMember(image, id, use) is not null
            ? KafkaError.GroupAuthorizationFailed
            : KafkaError.None;
    }

    /// <summary>Converts an internal group name to the client-facing group ID.</summary>
    public string ToGroupId(string group) => EscapedGroupName.ToId(client.ToExternal(group));

    public bool IsGroupVisible(string group) => client.IsVisible(ResourceKind.Group, group);

    /// <summary>Resolves and authorizes a transactional ID. The ID need not exist.</summary>
    /// <param name="transaction">The internal name.</param>
    public KafkaError Transaction(string name, out string transaction)
    {
        transaction = EscapedTransactionalId.Of(name, client.ToInternal);
        return client.Authorize(AccessActions.Publish, ResourceKind.Transaction, transaction) is null
            ? KafkaError.None
            : KafkaError.TransactionalIdAuthorizationFailed;
    }

    /// <summary>Converts an internal name to the client-facing name.</summary>
    public string ToExternal(string inner) => client.ToExternal(inner);

    /// <summary>Converts the internal names in an error message to client-facing names.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public string? ToExternalText(string? text) => text is null ? null : client.ToExternalText(text);
}
