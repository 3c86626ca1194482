using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>Topic administration. Reads use the local image. Changes complete once they are committed and applied locally.</summary>
public interface ITopicRequests
{
    /// <summary>
    /// Creates a topic. The replication factor defaults to min(3, nodes). The minimum ISR defaults to 2 with three or more replicas,
    /// otherwise 1. Errors: InvalidTopicName, InvalidPartitionCount, InvalidConfiguration, InvalidReplicationFactor, TopicAlreadyExists,
    /// MetadataUnavailable, DiskFull.
    /// </summary>
    ValueTask<Result<TopicImage>> CreateAsync(CreateTopic request, CancellationToken cancellationToken);

    /// <summary>Errors: InvalidTopicName, UnknownTopic.</summary>
    Result<TopicImage> Describe(string name);

    /// <summary>
    /// Like <see cref="Describe"/>, but verifies the topic id. Also fails with LogTruncated if a quorum read confirms that the name now
    /// refers to another topic, or with MetadataUnavailable if that read fails.
    /// </summary>
    /// <param name="known">The id of the topic that the caller read before.</param>
    ValueTask<Result<TopicImage>> DescribeAsync(string name, TopicId known, CancellationToken cancellationToken);

    /// <summary>The current default settings for new topics.</summary>
    TopicSettings Defaults { get; }

    /// <summary>In ordinal name order.</summary>
    IReadOnlyList<TopicImage> List();

    /// <summary>
    /// Errors: UnknownTopic, InvalidConfiguration, PreconditionFailed (only with a version), Overloaded (without one, when others keep
    /// changing the topic), MetadataUnavailable.
    /// </summary>
    ValueTask<Result<TopicImage>> AlterAsync(
        string name,
        TopicSettingsPatch patch,
        long? expectedVersion,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Adds partitions by halving the widest key ranges. Keys of a moved half change their partition: see
    /// docs/internals/formats/metadata-commands.md for what that means for their order. Errors: UnknownTopic, InvalidPartitionCount (also
    /// when not more than there are), PreconditionFailed (only with a version), Overloaded (without one, when others keep changing the
    /// topic), MetadataUnavailable.
    /// </summary>
    /// <param name="total">The new total partition count.</param>
    ValueTask<Result<TopicImage>> AddPartitionsAsync(string name, int total, long? expectedVersion, CancellationToken cancellationToken);

    /// <summary>Like <see cref="AddPartitionsAsync"/>, but on the given replicas. Also fails with InvalidArgument.</summary>
    /// <param name="assignment">The replicas of each new partition; as many as the first partition has.</param>
    ValueTask<Result<TopicImage>> AddAssignedPartitionsAsync(
        string name,
        int total,
        IReadOnlyList<NodeList> assignment,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Deletes a topic and returns its last state. It stays restorable for a limited time. Errors: UnknownTopic, MetadataUnavailable.
    /// </summary>
    ValueTask<Result<TopicImage>> DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Deletes only this topic, never a later one with its name. Errors: UnknownTopic, MetadataUnavailable.</summary>
    ValueTask<Result<TopicImage>> DeleteByIdAsync(TopicId id, CancellationToken cancellationToken);
}
