using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DeleteTopicsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        Topic[] asked = to.Version >= 6 ? Topics : Array.ConvertAll(Names, static name => new Topic { Name = name });
        DeleteTopicsResponse.Topic[] topics = new DeleteTopicsResponse.Topic[asked.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            KafkaError error = names.Find(asked[i].Name, asked[i].Id, AccessActions.Delete, out TopicImage? topic);
            Error failed = error == KafkaError.None ? (await broker.Topics.DeleteAsync(topic!.Name, cancellationToken)).Error : default;
            topics[i] = new DeleteTopicsResponse.Topic
            {
                Name = topic is null || error != KafkaError.None ? asked[i].Name : names.ToExternal(topic.Name),
                Id = topic?.Id.Value ?? asked[i].Id,
                Error = error == KafkaError.None ? failed.Code.ToAdminError() : error,
                Why = failed.Code == ErrorCode.None ? null : names.ToExternalText(failed.WithoutPaths().Detail),
            };
            names.AuditEntry(topics[i].Name ?? asked[i].Id.ToString(), topics[i].Error);
        }

        new DeleteTopicsResponse { Topics = topics }.Write(to);
    }
}
