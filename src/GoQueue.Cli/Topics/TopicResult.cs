using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>Topics as documents and tables.</summary>
internal static class TopicResult
{
    public static CommandResult OfMany(IReadOnlyList<TopicDescription> topics) =>
        new ResultList<TopicDescription>(topics.OrderBy(topic => topic.Name, StringComparer.Ordinal))
            .Column("NAME", static topic => topic.Name)
            .NumberColumn("PARTITIONS", static topic => topic.Partitions.Count)
            .NumberColumn("REPLICAS", static topic => topic.Configuration.ReplicationFactor)
            .Column("CLEANUP", static topic => Word(topic.Configuration.Cleanup))
            .Column("RETENTION", static topic => TopicSettingText.Duration(topic.Configuration.Retention))
            .Column("RETENTION-BYTES", static topic => TopicSettingText.Size(topic.Configuration.RetentionBytes))
            .Column("FLUSH", static topic => Word(topic.Configuration.Flush))
            .ToResult(ToJson);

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

        ResultTable partitions = new ResultList<PartitionDescription>(topic.Partitions)
            .NumberColumn("PARTITION", static partition => partition.Index)
            .Column("LEADER", static partition => partition.Leader.Length == 0 ? "none" : partition.Leader)
            .NumberColumn("EPOCH", static partition => partition.LeaderEpoch)
            .Column("REPLICAS", static partition => Nodes(partition.Replicas))
            .Column("IN-SYNC", static partition => Nodes(partition.InSync))
            .Column("ELIGIBLE", static partition => Nodes(partition.EligibleLeaders))
            .Column("KEY-HASHES", static partition =>
                string.Create(CultureInfo.InvariantCulture, $"{partition.FirstHash:x8}-{partition.LastHash:x8}")
            )
            .ToTable();
        return new CommandResult(ToJson(topic), facts, partitions);
    }

    private static JsonObject ToJson(TopicDescription topic)
    {
        JsonArray partitions = [];
        foreach (PartitionDescription partition in topic.Partitions)
        {
            partitions.Add(
                (JsonNode)
                    new JsonObject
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
                    }
            );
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

    private static string Word<T>(T? value)
        where T : struct, Enum => TopicSetting.WordOf(value) ?? "-";
}
