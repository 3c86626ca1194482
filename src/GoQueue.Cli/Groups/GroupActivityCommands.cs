using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Jobs;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Groups;

/// <summary><c>goqueue group stats</c> and <c>consumers</c>, and the activity in the output of <c>list</c> and <c>describe</c>.</summary>
internal static class GroupActivityCommands
{
    public static void AddTo(CommandTree tree, Command group)
    {
        AddStats(tree, group);
        Argument<string> name = GroupCommands.Name();
        tree.Add(
            group,
            new Command("consumers", "List a group's consumers with their last poll, in-flight count and rates.") { name },
            new CommandText(
                "A consumer is listed while it holds leases, and for five minutes after its last request.",
                ("goqueue group consumers billing", "check that the workers are alive")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    ListConsumersResponse found = await client.Monitoring.ListConsumersAsync(session.Get(name), session.Cancel);
                    session.Results.Write(new CommandResult(ClusterResult.Document(found), TableOf(found.Consumers)));
                    return ExitCode.Ok;
                })
        );
    }

    /// <summary>Returns null if the call fails, as it does on a server of an older release.</summary>
    public static async Task<T?> IfAvailableAsync<T>(Task<T> call)
        where T : class
    {
        try
        {
            return await call;
        }
        catch (GoQueueException)
        {
            return null;
        }
    }

    /// <summary>Adds the activity and the consumers to the description of a group.</summary>
    public static CommandResult Extend(CommandResult description, ListConsumersResponse? found)
    {
        description.Tables[0].Add("activity", found is null ? "unknown" : ActivityText(found.Stats));
        description.Document["activity"] = found is null ? null : ActivityWord(found.Stats);
        description.Document["consumers"] = found is null ? null : new JsonArray([.. found.Consumers.Select(ClusterResult.Document)]);
        return found is { Consumers.Count: > 0, Stats.Type: GroupType.Shared }
            ? description with
            {
                Tables = [.. description.Tables, TableOf(found.Consumers)],
            }
            : description;
    }

    public static string ActivityWord(GroupStats group) => group.Activity.ToString().ToLowerInvariant();

    private static void AddStats(CommandTree tree, Command group)
    {
        Option<string?> topic = OptionOf.Text("--topic", "Show only the groups that consume this topic.", "TOPIC");
        Option<bool> attention = new("--needs-attention")
        {
            Description = "Show only groups that are stalled, falling behind, dead-lettering or have old ready messages.",
        };
        tree.Add(
            group,
            new Command("stats", "Show the activity, lag and rates of consumer groups.") { topic, attention },
            new CommandText(
                "A group is active while consumers run, and idle otherwise. It is stalled if messages have waited for a minute and its "
                    + "consumers are absent, stuck or failing. Rates are averages over the last minute.",
                ("goqueue group stats --needs-attention", "find groups with problems")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    ListGroupStatsRequest filter = new() { NeedsAttention = session.Get(attention) };
                    if (session.Get(topic) is { } name)
                    {
                        filter.Topic = name;
                    }

                    session.Results.Write(
                        new ResultList<GroupStats>(await client.Monitoring.ListGroupStatsAsync(filter, session.Cancel))
                            .Column("GROUP", static one => one.Group)
                            .Column("ACTIVITY", ActivityText)
                            .NumberColumn("CONSUMERS", static one => one.ActiveConsumers)
                            .RightColumn("LAG", static one => Text(one.Lag) + (one.UnavailablePartitions > 0 ? "+" : string.Empty))
                            .NumberColumn("IN-FLIGHT", static one => one.InFlight)
                            .RightColumn("PUBLISHED/S", static one => Text(one.PublishRate))
                            .RightColumn("ACKED/S", static one => Text(one.AckRate))
                            .RightColumn("FAILED/S", static one => Text(one.FailureRate))
                            .RightColumn("READY", static one => one.HasReady ? Text(one.Ready) : "-")
                            .RightColumn("OLDEST-READY", static one => JobOutput.AgeOf(one.Ready, one.OldestReadyAgeMs))
                            .RightColumn("RETRYING", static one => one.HasRetrying ? Text(one.Retrying) : "-")
                            .RightColumn("DEAD", static one => one.HasDead ? Text(one.Dead)
                                : one.HasReady ? "hidden"
                                : "-")
                            .ToResult(ClusterResult.Document, "groups")
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static ResultTable TableOf(IReadOnlyList<ConsumerStats> consumers) =>
        new ResultList<ConsumerStats>(consumers)
            .Column("CONSUMER", static one => one.Consumer)
            .Column("STATE", static one => one.Active ? "active" : "inactive")
            .RightColumn("LAST-POLL", static one => !one.HasLastPollAgeMs ? "-"
                : one.LastPollAgeMs < 1000 ? "now"
                : $"{DurationText.Format(TimeSpan.FromSeconds(one.LastPollAgeMs / 1000))} ago")
            .NumberColumn("IN-FLIGHT", static one => one.InFlight)
            .RightColumn("ACKED/S", static one => Text(one.AckRate))
            .RightColumn("FAILED/S", static one => Text(one.FailureRate))
            .ToTable();

    private static string ActivityText(GroupStats group) =>
        ActivityWord(group)
        + (group.Paused ? ", paused" : null)
        + (group.FallingBehind ? ", falling behind" : null)
        + (group.DeadLetterRate > 0 ? ", dead-lettering" : null);

    private static string Text(double value) => value.ToString("0.##", CultureInfo.InvariantCulture);
}
