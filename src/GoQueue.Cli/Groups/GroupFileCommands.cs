using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Texts;
using GoQueue.Client;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Groups;

/// <summary><c>goqueue group export</c> and <c>import</c>: save and load a group's committed offsets.</summary>
internal static class GroupFileCommands
{
    public static void AddTo(CommandTree tree, Command group)
    {
        AddExport(tree, group);
        AddImport(tree, group);
    }

    private static void AddExport(CommandTree tree, Command group)
    {
        Argument<string> name = GroupCommands.Name();
        tree.Add(
            group,
            new Command("export", "Export the committed offsets of a group as JSON.") { name },
            new CommandText(
                "Every message before a committed offset has been acknowledged. Later messages that were acknowledged out of order are "
                    + "redelivered after an import.",
                ("goqueue group export billing > billing.json", "save the offsets to a file"),
                (
                    "goqueue group export billing | goqueue --context other group import billing",
                    "copy the offsets to another cluster that has a copy of the topics"
                )
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    ConsumerGroupDescription known = await client.Groups.DescribeAsync(session.Get(name), session.Cancel);
                    if (known.Positions.FirstOrDefault(position => position.Error is not null) is { } missing)
                    {
                        throw CommandFailure.Refused(
                            $"the committed offset of partition {missing.Partition} is unavailable: {missing.Error}",
                            "retry when the partition has a leader"
                        );
                    }

                    JsonArray positions =
                    [
                        .. known
                            .Positions.Where(position => position.Committed is not null)
                            .Select(position =>
                                (JsonNode)
                                    new JsonObject
                                    {
                                        ["topic"] = position.Partition.Topic,
                                        ["partition"] = position.Partition.Partition,
                                        ["offset"] = position.Committed,
                                    }
                            ),
                    ];
                    session.Streams.WriteText(
                        new JsonObject
                        {
                            ["group"] = known.Name,
                            ["type"] = known.Type == ConsumerGroupType.Shared ? "shared" : "exclusive",
                            ["offsets"] = positions,
                        }.ToJsonString(ResultWriter.Indented) + "\n"
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddImport(CommandTree tree, Command group)
    {
        Argument<string> name = GroupCommands.Name();
        Option<string?> file = OptionOf.Text("--file", "Read this file instead of standard input.", "FILE");
        tree.Add(
            group,
            new Command("import", "Import committed offsets into a group without members, creating the group if necessary.") { name, file },
            new CommandText(
                "An import only moves offsets forwards. To move them backwards, use reset-offsets.",
                ("goqueue group import billing --file billing.json", "import offsets from a file")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    (ConsumerGroupType type, Dictionary<PartitionName, long> positions) = await ReadAsync(session, session.Get(file));
                    await client.Groups.CommitAsync(session.Get(name), positions, type, session.Cancel);
                    session.Notices.Info(
                        $"group {session.Get(name)}: imported offsets for {positions.Count} "
                            + $"{(positions.Count == 1 ? "partition" : "partitions")}"
                    );
                    return ExitCode.Ok;
                })
        );
    }

    /// <summary>Reads a plan printed by <c>reset-offsets --dry-run -o json</c>.</summary>
    /// <exception cref="CommandFailure">The file is not a valid plan.</exception>
    public static async Task<IReadOnlyList<PositionMove>> ReadPlanAsync(Session session, string path)
    {
        ReadOnlyMemory<byte> text = await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel);
        try
        {
            return
            [
                .. MessageJson
                    .Read<GroupsResetOffsetsResponse>(text.ToArray())
                    .Partitions.Select(static change => new PositionMove(
                        change.Partition,
                        change.HasFromOffset ? change.FromOffset : null,
                        change.ToOffset
                    )),
            ];
        }
        catch (JsonException e)
        {
            throw CommandFailure.Usage(
                $"{path} is not a valid plan: {e.Message}",
                "create one with `goqueue group reset-offsets GROUP TOPIC --to earliest --dry-run -o json > plan.json`"
            );
        }
    }

    private static async Task<(ConsumerGroupType Type, Dictionary<PartitionName, long> Positions)> ReadAsync(Session session, string? path)
    {
        ReadOnlyMemory<byte> text = await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel);
        try
        {
            Dictionary<PartitionName, long> positions = [];
            using JsonDocument document = JsonDocument.Parse(text);
            foreach (JsonElement one in document.RootElement.GetProperty("offsets").EnumerateArray())
            {
                positions[new PartitionName(one.GetProperty("topic").GetString()!, one.GetProperty("partition").GetInt32())] =
                    one.GetProperty("offset").GetInt64();
            }

            bool isShared =
                document.RootElement.TryGetProperty("type", out JsonElement type)
                && type.GetString()?.ToLowerInvariant() switch
                {
                    "shared" => true,
                    "exclusive" or null => false,
                    _ => throw new FormatException($"type '{type}' is neither shared nor exclusive"),
                };
            return (isShared ? ConsumerGroupType.Shared : ConsumerGroupType.Exclusive, positions);
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new CommandFailure(
                ExitCode.Usage,
                $"{path ?? "standard input"} is not valid output of `goqueue group export`: {wrong.Message}",
                "export the group again",
                wrong
            );
        }
    }
}
