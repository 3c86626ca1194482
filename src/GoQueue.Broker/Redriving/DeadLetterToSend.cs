using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>A dead-lettered message prepared for republishing.</summary>
internal sealed record DeadLetterToSend(
    Receipt Letter,
    TopicImage Topic,
    PartitionIndex Partition,
    PriorityLane Lane,
    byte[]? Key,
    byte[]? Value,
    RecordHeader[] Headers
)
{
    /// <summary>The partition of the original message, if the target is its source topic.</summary>
    public PartitionIndex? SourcePartition { get; private init; }

    /// <summary>The offset of the original message. Null if it is unknown or the message has expired, which ends its value.</summary>
    public Offset? LiveSourceOffset { get; private init; }

    /// <summary>Whether retention has removed the original from a compacted topic, and no later value of its key remains.</summary>
    public bool IsKeyUnknown { get; init; }

    /// <summary>The only group that receives the message, without a tenant prefix; null for all groups.</summary>
    public string? Group { get; private init; }

    public TopicPartition Target => new(Topic.Id, Partition);

    /// <summary>Whether the message returns to a compacted topic, where it becomes the latest value of its key.</summary>
    public bool SetsValue => Key is not null && SourcePartition is not null && Topic.Settings.CleanupPolicy.Compacts();

    /// <summary>Returns a copy for a partition that can commit, unless a key or an id determines the partition.</summary>
    public DeadLetterToSend Rerouted(MetadataImage image, NodeList full) =>
        Key is null
        && !Array.Exists(Headers, static header => header.Key == RecordId.HeaderName)
        && image.TryGetTopic(Topic.Id, out TopicImage? now)
        && now.Partitions.Count == Topic.Partitions.Count
            ? this with
            {
                Partition = new WritablePartitions(image, full).OrSubstitute(now, Partition),
            }
            : this;

    /// <summary>A keyless message that returns to its source topic goes to its original partition.</summary>
    public static DeadLetterToSend Of(
        in Record deadLetter,
        PriorityLane lane,
        Receipt receipt,
        Redrive redrive,
        TopicImage to,
        MetadataImage image
    )
    {
        DeadLetterHeaders headers = DeadLetterHeaders.Of(deadLetter);
        bool isSource =
            headers.Source is { } source
            && TenantName.Unqualified(source) == TenantName.Unqualified(to.Name)
            && TenantName.Of(redrive.Topic) == TenantName.Of(to.Name);
        PartitionIndex partition = new((int)((isSource ? headers.SourcePartition : deadLetter.Offset.Value) % to.Partitions.Count));
        string? group = isSource && redrive.IsTargeted && headers.Group.Length > 0 ? TenantName.Unqualified(headers.Group) : null;
        string position = string.Create(CultureInfo.InvariantCulture, $"{redrive.Topic}/{receipt.Partition.Partition}/{deadLetter.Offset}");
        return new DeadLetterToSend(
            receipt,
            to,
            deadLetter.KeyIsNull ? partition : QueueTopics.PartitionOf(image, to, deadLetter),
            lane,
            deadLetter.KeyIsNull ? null : deadLetter.Key.ToArray(),
            deadLetter.ValueIsNull ? null : deadLetter.Value.ToArray(),
            headers.ToSend(deadLetter, position, group)
        )
        {
            SourcePartition = isSource ? partition : null,
            LiveSourceOffset = headers.Reason == "expired" ? null : headers.SourceOffset,
            Group = group,
        };
    }
}
