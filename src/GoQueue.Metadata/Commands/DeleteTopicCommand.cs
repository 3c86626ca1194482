using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Deletes a topic, permanently unless <c>KeptUntil</c> is set. Precondition: the topic exists, or it is soft-deleted and this deletion is
/// permanent.
/// </summary>
public sealed record DeleteTopicCommand(TopicId Id) : MetadataCommand
{
    /// <summary>The time on the proposer's clock; None for a permanent deletion.</summary>
    public UnixMillis At { get; init; } = UnixMillis.None;

    /// <summary>The time until which the topic can be restored; None for a permanent deletion.</summary>
    public UnixMillis KeptUntil { get; init; } = UnixMillis.None;

    public override Error? Validate() =>
        TopicIds.Validate(Id)
        ?? (
            At.IsNone == KeptUntil.IsNone && (At.IsNone || KeptUntil > At)
                ? null
                : new Error(ErrorCode.InvalidArgument, $"a topic deleted at {At} is kept until {KeptUntil}")
        );
}
