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
        foreach (TopicSetting setting in TopicSettingTable.All.OrderBy(static setting => setting.DescribeOrder))
        {
            string value = setting.Format(topic.Configuration);
            string defaultValue = setting.Format(topic.Defaults ?? topic.Configuration);
            facts.Add(setting.Name, value, defaultValue == value ? string.Empty : defaultValue);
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

    private static string Word<T>(T? value)
        where T : struct, Enum => value?.ToString().ToLowerInvariant() ?? "-";
}
