using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>Topics as documents and tables.</summary>
internal static class TopicResult
{
    public static CommandResult OfMany(IReadOnlyList<TopicDescription> topics)
    {
        ResultTable table = new ResultTable("NAME", "PARTITIONS", "REPLICAS", "CLEANUP", "RETENTION", "RETENTION-BYTES", "FLUSH").AlignRight("PARTITIONS", "REPLICAS");
        JsonArray list = [];
        foreach (TopicDescription topic in topics.OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            TopicConfiguration settings = topic.Configuration;
            list.Add((JsonNode)ToJson(topic));
            table.Add(
                topic.Name,
                topic.Partitions.Count.ToString(CultureInfo.InvariantCulture),
                Number(settings.ReplicationFactor),
                Word(settings.Cleanup),
                TopicSettingText.Duration(settings.Retention),
                TopicSettingText.Size(settings.RetentionBytes),
                Word(settings.Flush));
        }

        return new CommandResult(list, table);
    }

    public static CommandResult OfOne(TopicDescription topic)
    {
        ResultTable facts = new ResultTable("SETTING", "VALUE", "DEFAULT")
            .Add("name", topic.Name, string.Empty)
            .Add("id", topic.Id, string.Empty)
            .Add("version", topic.Version.ToString(CultureInfo.InvariantCulture), string.Empty)
            .Add("created", InstantText.Format(topic.Created.ToUnixTimeMilliseconds()), string.Empty);
        foreach (((string name, string value), (_, string usual)) in Lines(topic.Configuration).Zip(Lines(topic.Defaults ?? topic.Configuration)))
        {
            facts.Add(name, value, usual == value ? string.Empty : usual);
        }

        ResultTable partitions = new ResultTable("PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN-SYNC", "ELIGIBLE", "KEY-HASHES").AlignRight("PARTITION", "EPOCH");
        foreach (PartitionDescription partition in topic.Partitions)
        {
            partitions.Add(
                partition.Index.ToString(CultureInfo.InvariantCulture),
                partition.Leader.Length == 0 ? "none" : partition.Leader,
                partition.LeaderEpoch.ToString(CultureInfo.InvariantCulture),
                Nodes(partition.Replicas),
                Nodes(partition.InSync),
                Nodes(partition.EligibleLeaders),
                string.Create(CultureInfo.InvariantCulture, $"{partition.FirstHash:x8}-{partition.LastHash:x8}"));
        }

        return new CommandResult(ToJson(topic), facts, partitions);
    }

    private static (string Name, string Value)[] Lines(TopicConfiguration settings) =>
    [
        ("cleanup-policy", Word(settings.Cleanup)),
        ("retention", TopicSettingText.Duration(settings.Retention)),
        ("retention-bytes", TopicSettingText.Size(settings.RetentionBytes)),
        ("segment-bytes", TopicSettingText.Size(settings.SegmentBytes)),
        ("segment-age", TopicSettingText.Duration(settings.SegmentAge)),
        ("max-message-bytes", TopicSettingText.Size(settings.MaxMessageBytes)),
        ("flush-mode", Word(settings.Flush)),
        ("flush-interval", TopicSettingText.Duration(settings.FlushInterval)),
        ("replication-factor", Number(settings.ReplicationFactor)),
        ("min-in-sync-replicas", Number(settings.MinInSyncReplicas)),
        ("unclean-leader-election", Flag(settings.UncleanLeaderElection)),
        ("max-attempts", Number(settings.MaxAttempts)),
        ("visibility", TopicSettingText.Duration(settings.Visibility)),
        ("retry-backoff", TopicSettingText.Duration(settings.RetryBackoff)),
        ("retry-backoff-type", Word(settings.RetryBackoffType)),
        ("dead-letter", Flag(settings.DeadLetter)),
        ("dead-letter-expired", Flag(settings.DeadLetterExpired)),
        ("timestamps", Word(settings.Timestamps)),
        ("timestamp-difference", settings.TimestampDifference == Timeout.InfiniteTimeSpan ? "any" : TopicSettingText.Duration(settings.TimestampDifference)),
        ("deduplication-window", settings.DeduplicationWindow == TimeSpan.Zero ? "none" : TopicSettingText.Duration(settings.DeduplicationWindow)),
        ("priority-weights", settings.PriorityWeights ?? "-"),
        ("priority-unit", Word(settings.PriorityUnit)),
        ("tracing", settings.Tracing ?? "-"),
        ("schema-validation", Word(settings.SchemaValidation)),
        ("partitioner", Word(settings.Partitioner)),
    ];

    private static JsonObject ToJson(TopicDescription topic)
    {
        JsonArray partitions = [];
        foreach (PartitionDescription partition in topic.Partitions)
        {
            partitions.Add((JsonNode)new JsonObject
            {
                ["partition"] = partition.Index,
                ["leader"] = partition.Leader.Length == 0 ? null : partition.Leader,
                ["leaderEpoch"] = partition.LeaderEpoch,
                ["partitionEpoch"] = partition.PartitionEpoch,
                ["replicas"] = Array(partition.Replicas),
                ["inSync"] = Array(partition.InSync),
                ["eligibleLeaders"] = Array(partition.EligibleLeaders),
                ["firstHash"] = partition.FirstHash,
                ["lastHash"] = partition.LastHash,
            });
        }

        JsonObject document = new()
        {
            ["name"] = topic.Name,
            ["id"] = topic.Id,
            ["version"] = topic.Version,
            ["createdMs"] = topic.Created.ToUnixTimeMilliseconds(),
            ["settings"] = TopicSettingText.ToJson(topic.Configuration),
            ["partitions"] = partitions,
        };
        if (topic.Defaults is { } defaults)
        {
            document["defaults"] = TopicSettingText.ToJson(defaults);
        }

        return document;
    }

    private static string Nodes(IReadOnlyList<string> nodes) => nodes.Count == 0 ? "-" : string.Join(',', nodes);

    private static JsonArray Array(IReadOnlyList<string> nodes) => [.. nodes.Select(node => (JsonNode)JsonValue.Create(node))];

    private static string Number(int? value) => value?.ToString(CultureInfo.InvariantCulture) ?? "-";

    private static string Flag(bool? value) => value switch { null => "-", true => "true", false => "false" };

    private static string Word<T>(T? value)
        where T : struct, Enum => value?.ToString().ToLowerInvariant() ?? "-";
}
