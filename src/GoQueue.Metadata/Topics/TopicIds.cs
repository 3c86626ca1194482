using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Validates topic ids. Only the zero id, which indicates an unset field, is invalid.</summary>
internal static class TopicIds
{
    public static Error? Validate(TopicId id) =>
        id.Value != Guid.Empty ? null : new Error(ErrorCode.InvalidArgument, "the topic id is not set");
}
