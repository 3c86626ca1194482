using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Records that a named dead-letter topic is about to receive messages of a topic. Precondition: the dead-letter topic exists.
/// </summary>
public sealed record AddDeadLetterSourceCommand(TopicId DeadLetters, string Source) : MetadataCommand
{
    public override Error? Validate() => TopicIds.Validate(DeadLetters) ?? TopicName.ValidateQualified(Source);
}
