using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Ends the deny ACLs that a queue or a dead-letter topic inherits from one source. Precondition: no subscription or group connects them.
/// </summary>
/// <param name="Source">A recorded topic name or pattern.</param>
public sealed record RemoveSourceCommand(string Topic, string Source) : MetadataCommand
{
    public override Error? Validate() => TopicName.ValidateQualified(Topic) ?? TopicName.ValidateQualified(Source.Replace('*', 'x'));
}
