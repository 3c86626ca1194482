using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;

namespace GoQueue.Cli.Import;

/// <summary>The result of an import, and the failure that sets its exit code.</summary>
internal sealed class ImportReport(CopyJournal journal, GroupCopy groups, ImportNotes notes, ImportOptions options)
{
    /// <summary>Messages copied by this run.</summary>
    public long Copied { get; set; }

    public List<PartitionComparison> Comparisons { get; } = [];

    public CommandResult ToResult(IReadOnlyList<SourceTopic> topics)
    {
        ResultTable totals = new ResultTable("TOPIC", "PARTITIONS", "MESSAGES").AlignRight("PARTITIONS", "MESSAGES");
        JsonArray list = [];
        foreach (SourceTopic topic in topics)
        {
            long count = topic.Partitions.Sum(partition => journal[partition].Count);
            totals.Add(topic.Name, $"{topic.PartitionCount}", $"{count}");
            list.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = topic.Name,
                        ["partitions"] = topic.PartitionCount,
                        ["messages"] = count,
                    }
            );
        }

        ResultTable table = new ResultTable(
            "TOPIC",
            "PARTITION",
            "IN KAFKA",
            "HERE",
            "CHECKSUM IN KAFKA",
            "CHECKSUM HERE",
            "RESULT"
        ).AlignRight("PARTITION", "IN KAFKA", "HERE");
        JsonArray compared = [];
        foreach (PartitionComparison one in Comparisons)
        {
            string result = one.Difference(options.AllowsOtherMessages) ?? "equal";
            (string there, string here) = ($"{one.SourceChecksum:x16}", $"{one.TargetChecksum:x16}");
            table.Add(
                one.Partition.Topic,
                $"{one.Partition.Partition.Value}",
                $"{one.SourceMessages}",
                $"{one.TargetMessages}",
                there,
                here,
                result
            );
            compared.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = one.Partition.Topic,
                        ["partition"] = one.Partition.Partition.Value,
                        ["sourceMessages"] = one.SourceMessages,
                        ["targetMessages"] = one.TargetMessages,
                        ["sourceChecksum"] = there,
                        ["targetChecksum"] = here,
                        ["lag"] = one.Lag,
                        ["compacted"] = one.Compacted,
                        ["others"] = one.Others,
                        ["aborted"] = one.Aborted,
                        ["result"] = result,
                    }
            );
        }

        JsonObject document = new()
        {
            ["copied"] = Copied,
            ["topics"] = list,
            ["groups"] = new JsonObject(groups.Results.Select(static group => KeyValuePair.Create(group.Key, (JsonNode?)group.Value))),
            ["comparison"] = compared,
            ["notes"] = new JsonArray([.. notes.All]),
        };
        return new CommandResult(document, Comparisons.Count == 0 ? [totals] : [totals, table]);
    }

    public void ThrowIfIncomplete()
    {
        List<PartitionComparison> different = Comparisons.FindAll(one => one.Difference(options.AllowsOtherMessages) is not null);
        if (different is [var first, ..])
        {
            throw new CommandFailure(
                ExitCode.PartlyDone,
                $"{different.Count} of {Comparisons.Count} partitions differ from Kafka; in {first.Partition.Topic}-{first.Partition.Partition.Value}, "
                    + first.Difference(options.AllowsOtherMessages),
                first.SourceChecksum != first.TargetChecksum || first is { Undeleted: > 0, Lag: 0 }
                        ? TopicPlan.StartOver(first.Partition.Topic)
                    : first.Lag != 0 ? "stop the producers in Kafka, let their transactions end, and rerun the import"
                    : "pass --allow-other-messages if other producers are meant to write to the topic here"
            );
        }

        if (groups.Failed.Count > 0)
        {
            throw new CommandFailure(
                ExitCode.PartlyDone,
                $"these groups are not copied: {string.Join(", ", groups.Failed)}",
                "fix the cause and rerun the import, or exclude the groups with --groups"
            );
        }
    }
}
