using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Groups;

internal sealed partial class DeleteGroupsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        DeleteGroupsResponse.Group[] groups = new DeleteGroupsResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            KafkaError error = names.Group(Groups[i], AccessActions.Delete, out string group);
            ErrorCode outcome = error == KafkaError.None ? (await broker.Groups.DeleteAsync(group, gone)).Code : ErrorCode.None;
            groups[i] = new DeleteGroupsResponse.Group
            {
                Name = Groups[i],
                Error =
                    error != KafkaError.None ? error
                    : outcome == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound
                    : outcome == ErrorCode.PreconditionFailed ? KafkaError.NotCoordinator // a concurrent change; the client retries
                    : outcome.ToGroupError(),
            };
        }

        new DeleteGroupsResponse { Groups = groups }.Write(to);
    }
}
