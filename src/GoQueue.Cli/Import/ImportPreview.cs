using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;

namespace GoQueue.Cli.Import;

/// <summary>The result of a dry run: topics with their sizes, settings and groups.</summary>
internal static class ImportPreview
{
    /// <summary>librdkafka cannot request log sizes, so a topic's size is estimated from this many messages.</summary>
    private const int SampleLength = 200;

    public static async Task<CommandResult> CreateAsync(
        KafkaSource source,
        TopicPlan[] plans,
        ImportOptions options,
        CancellationToken cancel
    )
    {
        SourceTopic[] topics = Array.ConvertAll(plans, static plan => plan.Source);
        Dictionary<TopicPartition, long> starts = await source.OffsetsAsync(topics, OffsetSpec.Earliest());
        Dictionary<TopicPartition, long> ends = await source.OffsetsAsync(topics, OffsetSpec.Latest());
        ILookup<string, SourceCommit> commits = (await source.CommitsAsync(options.Groups, topics)).ToLookup(static commit =>
            commit.Partition.Topic
        );
        using SourceReader reader = source.Open(options.BytesPerSecond);
        ResultTable sizes = new ResultTable("TOPIC", "PARTITIONS", "DESTINATION", "MESSAGES", "ESTIMATED SIZE").AlignRight(
            "PARTITIONS",
            "MESSAGES",
            "ESTIMATED SIZE"
        );
        ResultTable settings = new("TOPIC", "KAFKA CONFIG", "SETTING");
        ResultTable groups = new ResultTable("TOPIC", "GROUP", "LAG").AlignRight("LAG");
        JsonArray list = [];
        foreach (TopicPlan plan in plans)
        {
            cancel.ThrowIfCancellationRequested();
            (string name, int partitions, _) = plan.Source;
            long messages = plan.Source.Partitions.Sum(one => ends[one] - starts[one]);
            TopicPartition largest = plan.Source.Partitions.MaxBy(one => ends[one] - starts[one])!;
            long bytes = (long)(
                messages * reader.Read(largest, ends[largest]).Take(SampleLength).Select(MessageCopy.SizeOf).DefaultIfEmpty().Average()
            );
            int? here = plan.Target?.Partitions.Count;
            string destination =
                here is null ? "will be created"
                : here >= partitions ? "exists"
                : $"has only {here} partitions";
            sizes.Add(name, $"{partitions}", destination, $"{messages}", ByteSizeText.Approximate(bytes));

            foreach ((string config, string value) in plan.Source.Configs.OrderBy(static one => one.Key, StringComparer.Ordinal))
            {
                settings.Add(name, $"{config}={value}", KafkaTopicSettings.Describe(config, value));
            }

            JsonArray consumers = [];
            foreach (IGrouping<string, SourceCommit> group in commits[name].GroupBy(static commit => commit.Group))
            {
                long lag = group.Sum(commit => Math.Max(0, ends[commit.Partition] - Math.Max(commit.Offset, starts[commit.Partition])));
                consumers.Add((JsonNode)new JsonObject { ["group"] = group.Key, ["lag"] = lag });
                groups.Add(name, group.Key, $"{lag}");
            }

            list.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = name,
                        ["partitions"] = partitions,
                        ["here"] = here,
                        ["messages"] = messages,
                        ["estimatedBytes"] = bytes,
                        ["configs"] = ToJson(plan.Source.Configs),
                        ["settings"] = ToJson(plan.Settings),
                        ["groups"] = consumers,
                        ["notes"] = new JsonArray([.. plan.Notes]),
                        ["problem"] = plan.Problem?.Message,
                    }
            );
        }

        return new CommandResult(list, sizes, settings, groups);
    }

    private static JsonObject ToJson(IReadOnlyDictionary<string, string> values) =>
        new(values.Select(static one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value)));
}
