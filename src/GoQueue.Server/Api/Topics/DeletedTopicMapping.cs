using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Maps deleted topics to and from protobuf messages, for REST and gRPC.</summary>
internal static class DeletedTopicMapping
{
    public static V1.ListDeletedTopicsResponse ToWire(IEnumerable<DeletedTopic> topics) =>
        new()
        {
            Topics =
            {
                topics.Select(static deleted => new V1.DeletedTopic
                {
                    Name = deleted.Name,
                    Id = deleted.Topic.Id.ToString(),
                    Partitions = deleted.Topic.Partitions.Count,
                    DeletedMs = deleted.DeletedAt.Value,
                    KeptUntilMs = deleted.KeptUntil.Value,
                    Settings = TopicMapping.ToWire(deleted.Topic.Settings),
                }),
            },
        };

    /// <summary>
    /// Authorizes a restore under a new name, which requires create permission on that name. A plain restore requires only delete
    /// permission. Code: PermissionDenied.
    /// </summary>
    public static Error? AuthorizeNewName(Authorizer access, HttpContext http, V1.RestoreTopicRequest request) =>
        request.NewTopic.Length == 0 || request.NewTopic == request.Topic
            ? null
            : access.Authorize(http, AccessActions.Create, ResourceKind.Topic, request.NewTopic)
                ?? access.AuthorizeCopy(http, request.Topic, request.NewTopic);

    /// <summary>Code: InvalidArgument for a malformed ID.</summary>
    public static Result<RestoreTopic> FromWire(V1.RestoreTopicRequest request)
    {
        TopicId id = default;
        return request.Id.Length > 0 && !TopicId.TryParse(request.Id, out id)
            ? new Error(ErrorCode.InvalidArgument, "id: use the 32 hexadecimal digits from the list of deleted topics")
            : new RestoreTopic(
                request.Topic,
                request.Id.Length > 0 ? id : null,
                request.NewTopic.Length > 0 ? request.NewTopic : null,
                request.DryRun
            );
    }
}
