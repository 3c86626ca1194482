using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// The one place where names of topics and groups come in from a client and go out to it: they are those of its tenant outside, and those of the cluster inside. It also asks whether the client
/// may use them. A refusal is about the name and never about whether there is such a thing.
/// </summary>
internal sealed class ClientNames(IKafkaBroker broker, IKafkaClient client)
{
    /// <summary>Whose quotas count what the client makes.</summary>
    public Creator Creator => client.Creator;

    /// <summary>A topic by the name that the client gives.</summary>
    public KafkaError Find(string name, AccessActions action, out TopicImage? topic)
    {
        string inner = client.Enter(name);
        topic = null;
        return client.Refuse(action, ResourceKind.Topic, inner) is not null ? KafkaError.TopicAuthorizationFailed
            : broker.Image.TryGetTopic(inner, out topic) ? KafkaError.None
            : TopicName.ValidateQualified(inner) is not null ? KafkaError.InvalidTopic
            : KafkaError.UnknownTopicOrPartition;
    }

    /// <summary>A topic by its id, which newer clients send instead of the name.</summary>
    public KafkaError Find(Guid id, AccessActions action, out TopicImage? topic)
    {
        bool isAllowed = broker.Image.TryGetTopic(new TopicId(id), out TopicImage? found)
            && client.Refuse(action, ResourceKind.Topic, found.Name) is null;
        topic = isAllowed ? found : null; // a response must not reveal the name of a denied topic
        return isAllowed ? KafkaError.None : KafkaError.UnknownTopicId;
    }

    /// <summary>One of them, whichever the client gave.</summary>
    public KafkaError Find(string? name, Guid id, AccessActions action, out TopicImage? topic) => name is { Length: > 0 } ? Find(name, action, out topic) : Find(id, action, out topic);

    /// <summary>All that the client may know of.</summary>
    public IEnumerable<TopicImage> Topics() => broker.Image.Topics.Where(topic => client.Shows(ResourceKind.Topic, topic.Name));

    /// <summary>Whether the client may know of the topic with this id, and as what it knows it.</summary>
    public bool ShowsTopic(TopicId id, out string name)
    {
        name = broker.Image.TryGetTopic(id, out TopicImage? topic) ? Of(topic.Name) : string.Empty;
        return topic is not null && client.Shows(ResourceKind.Topic, topic.Name);
    }

    public bool ShowsTopic(string topic) => client.Shows(ResourceKind.Topic, topic);

    /// <summary>As the broker knows what the client calls so, for its own operations.</summary>
    public string Inner(string name) => client.Enter(name);

    public string Inner(TopicId id) => broker.Image.TryGetTopic(id, out TopicImage? topic) ? topic.Name : string.Empty;

    /// <summary>A group by the name that the client gives, there or not.</summary>
    /// <param name="group">As the broker knows it.</param>
    public KafkaError Group(string name, AccessActions action, out string group)
    {
        group = client.Enter(name);
        return client.Refuse(action, ResourceKind.Group, group) is null ? KafkaError.None : KafkaError.GroupAuthorizationFailed;
    }

    public bool ShowsGroup(string group) => client.Shows(ResourceKind.Group, group);

    /// <summary>A transactional id by the name that the client gives, there or not.</summary>
    /// <param name="transaction">As the broker knows it.</param>
    public KafkaError Transaction(string name, out string transaction)
    {
        transaction = client.Enter(name);
        return client.Refuse(AccessActions.Publish, ResourceKind.Transaction, transaction) is null ? KafkaError.None : KafkaError.TransactionalIdAuthorizationFailed;
    }

    /// <summary>As the client knows what the broker calls so.</summary>
    public string Of(string inner) => client.Leave(inner);

    /// <summary>The reason of a refusal, in which there may be names.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public string? InText(string? text) => text is null ? null : client.LeaveText(text);
}
