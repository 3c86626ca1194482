using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Topics;

/// <summary>A topic with its settings and partitions.</summary>
[NamesTopic]
internal sealed record TopicAnswer
{
    public required string Name { get; init; }

    [Description("32 hexadecimal digits. A topic that is re-created with the same name gets a new id.")]
    public required string Id { get; init; }

    [Description("Increases with every change; also returned as the ETag.")]
    public required long Version { get; init; }

    [Description("Milliseconds since 1970.")]
    public required long CreatedMs { get; init; }

    public required TopicSettingsBody Settings { get; init; }

    [Description("The current default settings for new topics. Absent in lists.")]
    public TopicSettingsBody? Defaults { get; init; }

    public required IReadOnlyList<PartitionAnswer> Partitions { get; init; }

    public static TopicAnswer Of(TopicImage topic) =>
        new()
        {
            Name = topic.Name,
            Id = topic.Id.ToString(),
            Version = topic.Version,
            CreatedMs = topic.Created.Value,
            Settings = TopicSettingsJson.ToBody(topic.Settings),
            Partitions =
            [
                .. topic.Partitions.Select(partition => new PartitionAnswer
                {
                    Partition = partition.Index.Value,
                    FirstHash = partition.Keys.First,
                    LastHash = partition.Keys.Last,
                    Leader = partition.Leader?.Value,
                    LeaderEpoch = partition.LeaderEpoch.Value,
                    Replicas = Names(partition.Replicas),
                    InSync = Names(partition.InSync),
                    EligibleLeaders = Names(partition.EligibleLeaders),
                    PartitionEpoch = partition.PartitionEpoch.Value,
                    Adding = partition.Adding.Count > 0 ? Names(partition.Adding) : null,
                    Removing = partition.Removing.Count > 0 ? Names(partition.Removing) : null,
                    Parent = partition.Origin?.Parent.Value,
                    ParentEnd = partition.Origin is { End.IsNone: false } origin ? origin.End.Value : null,
                }),
            ],
        };

    private static string[] Names(NodeList nodes) => [.. nodes.Select(static node => node.Value)];
}

/// <summary>A partition of a topic. Keys whose hash (MurmurHash3, x86, 32 bits, seed 0) lies in the range belong here.</summary>
internal sealed record PartitionAnswer
{
    public required int Partition { get; init; }

    public required uint FirstHash { get; init; }

    public required uint LastHash { get; init; }

    [Description("Node id; null if the partition has no leader.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required string? Leader { get; init; }

    [Description("Increases with every leader change.")]
    public required int LeaderEpoch { get; init; }

    [Description("Node ids, the preferred leader first.")]
    public required IReadOnlyList<string> Replicas { get; init; }

    [Description("ISR: the replicas that have every committed message and must acknowledge new ones.")]
    public required IReadOnlyList<string> InSync { get; init; }

    [Description("ELR: replicas outside the ISR that are guaranteed to have every committed message.")]
    public required IReadOnlyList<string> EligibleLeaders { get; init; }

    [Description("Increases with every change to this partition.")]
    public required int PartitionEpoch { get; init; }

    [Description("Replicas that a reassignment is adding.")]
    public IReadOnlyList<string>? Adding { get; init; }

    [Description("Replicas that a reassignment is removing.")]
    public IReadOnlyList<string>? Removing { get; init; }

    [Description("For a partition that was added to the topic: the partition that previously held its keys.")]
    public int? Parent { get; init; }

    [Description(
        "The parent partition has none of these keys at or after this offset. Absent until it is determined, a few seconds after the "
            + "partition was added."
    )]
    public long? ParentEnd { get; init; }
}

/// <summary>The response of GET /v1/topics.</summary>
internal sealed record TopicListAnswer
{
    public required IReadOnlyList<TopicAnswer> Topics { get; init; }

    [Description("Token for the next page; absent on the last page.")]
    public string? NextPageToken { get; init; }

    [Description("With pageSize: the number of matching topics across all pages.")]
    public int? Total { get; init; }
}
