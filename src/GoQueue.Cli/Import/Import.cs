using System.Globalization;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Import;

/// <summary>Runs an import: first the topics, then the groups' offsets.</summary>
internal sealed class Import(
    Session session,
    GoQueueClient client,
    KafkaSource source,
    string sourceName,
    IReadOnlyList<(string Name, int Partitions)> topics,
    IReadOnlyList<string> groups
)
{
    private readonly KafkaMirror mirror = new(client, source, sourceName, session.Notices.Info);
    private readonly SortedDictionary<string, string> groupResults = new(StringComparer.Ordinal);

    public async Task RunAsync(bool follows, bool isDryRun)
    {
        if (isDryRun)
        {
            await ShowPlanAsync();
            return;
        }

        foreach ((string name, int partitions) in topics)
        {
            await PrepareAsync(name, partitions);
        }

        try
        {
            await mirror.RunAsync(topics, follows, MoveGroupsAsync, session.Cancel);
        }
        catch (OperationCanceledException) when (session.Cancel.IsCancellationRequested)
        {
            // The next run resumes after the last committed transaction.
        }

        await MoveGroupsAsync();
        Show();
    }

    private async Task ShowPlanAsync()
    {
        Dictionary<string, int> here = (await client.Admin.ListTopicsAsync(session.Cancel)).ToDictionary(
            static topic => topic.Name,
            static topic => topic.Partitions.Count,
            StringComparer.Ordinal
        );
        ResultTable table = new ResultTable("TOPIC", "PARTITIONS", "DESTINATION").AlignRight("PARTITIONS");
        JsonArray list = [];
        foreach ((string name, int partitions) in topics)
        {
            string state =
                !here.TryGetValue(name, out int count) ? "will be created"
                : count >= partitions ? "exists"
                : $"has only {Text(count)} partitions";
            table.Add(name, Text(partitions), state);
            list.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = name,
                        ["partitions"] = partitions,
                        ["here"] = here.ContainsKey(name) ? count : null,
                    }
            );
        }

        session.Results.Write(new CommandResult(list, table));
    }

    private async Task PrepareAsync(string name, int partitions)
    {
        try
        {
            await client.Admin.CreateTopicWithKafkaBoundsAsync(name, partitions, await source.SettingsOfAsync(name), session.Cancel);
            session.Notices.Detail($"topic {name} created with {partitions} partitions");
        }
        catch (GoQueueException there) when (there.Code == ErrorCode.TopicAlreadyExists)
        {
            TopicDescription known = await client.Admin.DescribeTopicAsync(name, session.Cancel);
            if (known.Partitions.Count < partitions)
            {
                throw CommandFailure.Refused(
                    $"topic {name} has {known.Partitions.Count} partitions here and {partitions} in Kafka",
                    $"run `goqueue topic add-partitions {name} --total {partitions}`, or exclude the topic with --topics"
                );
            }
        }
    }

    /// <summary>Copies committed offsets. Groups that already have members in the target cluster are left unchanged.</summary>
    private async Task MoveGroupsAsync()
    {
        if (groups.Count == 0)
        {
            return;
        }

        foreach ((string group, IReadOnlyList<TopicPartitionOffset> committed) in await source.GroupsAsync(groups, topics))
        {
            if (committed.Count == 0)
            {
                continue;
            }

            try
            {
                await client.Groups.CommitAsync(
                    group,
                    committed.ToDictionary(
                        static at => new PartitionName(at.Topic, at.Partition.Value),
                        at => mirror.Journal[at.Topic, at.Partition.Value].TargetOffsetOf(at.Offset.Value)
                    )
                );
                groupResults[group] = $"resumes in {Text(committed.Count)} partitions";
            }
            catch (GoQueueException busy) when (busy.Code is ErrorCode.FencedMember or ErrorCode.GroupNotEmpty)
            {
                groupResults[group] = "has members here and keeps its offsets";
            }
            catch (GoQueueException refused) when (refused.Code is ErrorCode.InvalidGroupName or ErrorCode.GroupTypeMismatch)
            {
                groupResults[group] = refused.Detail;
            }
        }
    }

    private void Show()
    {
        ResultTable table = new ResultTable("TOPIC", "PARTITIONS", "MESSAGES").AlignRight("PARTITIONS", "MESSAGES");
        JsonArray list = [];
        foreach ((string name, int partitions) in topics)
        {
            long count = Enumerable.Range(0, partitions).Sum(partition => mirror.Journal[name, partition].Count);
            table.Add(name, Text(partitions), Text(count));
            list.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = name,
                        ["partitions"] = partitions,
                        ["messages"] = count,
                    }
            );
        }

        session.Results.Write(
            new CommandResult(
                new JsonObject
                {
                    ["copied"] = mirror.Copied,
                    ["topics"] = list,
                    ["groups"] = new JsonObject(
                        groupResults.Select(static place => KeyValuePair.Create(place.Key, (JsonNode?)place.Value))
                    ),
                },
                table
            )
        );
        foreach ((string group, string place) in groupResults)
        {
            session.Notices.Info($"group {group} {place}");
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
