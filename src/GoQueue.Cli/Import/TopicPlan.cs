using GoQueue.Cli.Failures;
using GoQueue.Client;

namespace GoQueue.Cli.Import;

/// <summary>Decides what the target topic needs in order to keep everything that its source keeps. It changes nothing.</summary>
internal sealed class TopicPlan
{
    private const string KeepOption = "--keep-target-settings";

    /// <param name="state">The journal's record of this target topic; null if no import has used the topic.</param>
    public TopicPlan(SourceTopic source, TopicDescription? target, TopicState? state, bool keepsTargetSettings)
    {
        Source = source;
        Target = target;
        State = state;
        string name = source.Name;
        if (source.ConfigError is null)
        {
            Settings = KafkaTopicSettings.Translate(source.Configs, Notes);
            ChoosePartitioner();
        }
        else if (target is not null && keepsTargetSettings)
        {
            Notes.Add($"the configs in Kafka are unreadable: {source.ConfigError}");
        }
        else
        {
            Problem = CommandFailure.Refused(
                $"cannot read the configs of topic {name} in Kafka: {source.ConfigError}",
                $"grant DescribeConfigs on the topic, or create the topic here and pass {KeepOption}"
            );
        }

        if (target is null)
        {
            return;
        }

        if (state?.SourceId is { } copied && source.Id is { } id && id != copied)
        {
            Problem ??= CommandFailure.Refused($"topic {name} was deleted and re-created in Kafka after its import began", StartOver(name));
        }

        string counts = $"has {target.Partitions.Count} partitions here and {source.PartitionCount} in Kafka";
        if (target.Partitions.Count > source.PartitionCount)
        {
            Notes.Add($"{counts}, so producers will send most keys to other partitions than before");
        }
        else if (target.Partitions.Count < source.PartitionCount && state is null)
        {
            Problem ??= CommandFailure.Refused(
                $"topic {name} {counts}",
                $"run `goqueue topic add-partitions {name} --total {source.PartitionCount}`, or exclude the topic with --topics"
            );
        }

        Compare(RelaxedLimits.SettingsAfterImport(target, state), keepsTargetSettings);
    }

    public SourceTopic Source { get; }

    public TopicDescription? Target { get; }

    public TopicState? State { get; }

    /// <summary>The source's settings.</summary>
    public Dictionary<string, string> Settings { get; } = [];

    /// <summary>The retention limits to raise in a topic that an import has already used.</summary>
    public Dictionary<string, string> Raised { get; } = [];

    /// <summary>The differences that lose no messages, or that the operator has accepted.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Why the topic cannot be imported, or null.</summary>
    public CommandFailure? Problem { get; set; }

    public static string StartOver(string topic) =>
        $"to copy the topic again from its start, run `goqueue topic delete {topic}` here and rerun the import";

    private void ChoosePartitioner()
    {
        if (Source.Partitioner == PartitionerDetection.None)
        {
            Notes.Add(
                "its keys fit neither the murmur2 nor the crc32 partitioner, so native producers will send most keys to other partitions "
                    + "than before, unless they choose the partition"
            );
        }
        else if (Source.Partitioner == PartitionerDetection.Undecided)
        {
            Notes.Add(
                "no keys show its partitioner; if librdkafka writes keys to it, run "
                    + $"`goqueue topic alter {Source.Name} --partitioner crc32`"
            );
        }
        else if (Source.Partitioner is { } detected)
        {
            Settings["partitioner"] = detected;
        }
    }

    private void Compare(Dictionary<string, string> here, bool keepsTargetSettings)
    {
        List<(string Difference, string Fix)> losing = [];
        Dictionary<string, string> wanted = new(Settings)
        {
            ["replicationFactor"] = $"{Source.ReplicationFactor}",
            ["deleteSettledAfterMs"] = "-1",
        };
        foreach ((string key, string value) in wanted.Where(one => one.Key != "kafkaHints" && here[one.Key] != one.Value))
        {
            string difference = $"{key} is {here[key]} here and {value} in Kafka";
            if (keepsTargetSettings || !KeepsLess(here, key, value))
            {
                Notes.Add(difference);
            }
            else if (State is not null && Source.Configs.ContainsKey("retention.ms") && key != "cleanupPolicy")
            {
                Raised[key] = value;
                Notes.Add($"{key} is raised from {here[key]} to {value}, as in Kafka");
            }
            else
            {
                losing.Add((difference, $"--config {key}={value}"));
            }
        }

        if (losing.Count > 0)
        {
            Problem ??= CommandFailure.Refused(
                $"topic {Source.Name} would delete messages that Kafka keeps: {string.Join("; ", losing.Select(static one => one.Difference))}",
                $"run `goqueue topic alter {Source.Name} {string.Join(' ', losing.Select(static one => one.Fix))}`, or pass {KeepOption}"
            );
        }
    }

    private static bool KeepsLess(Dictionary<string, string> here, string key, string wanted)
    {
        string[] policies = here["cleanupPolicy"].Split('-');
        bool isLower = KafkaTopicSettings.LimitOf(here[key]) < KafkaTopicSettings.LimitOf(wanted);
        return key switch
        {
            "cleanupPolicy" => policies.Except([.. wanted.Split('-'), "none"]).Any(),
            "retentionMs" or "retentionBytes" or "deleteSettledAfterMs" => isLower && policies.Contains("delete"),
            "deleteRetentionMs" or "minCompactionLagMs" => isLower && policies.Contains("compact"),
            _ => false,
        };
    }
}
