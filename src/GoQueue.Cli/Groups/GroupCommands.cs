using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Topics;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Groups;

/// <summary><c>goqueue group</c>.</summary>
internal static class GroupCommands
{
    private const int DescribedAtOnce = 8;

    /// <summary>Bounds the listing when there are very many groups or partitions are unavailable.</summary>
    private static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("group", "Consumer groups: how far they are, and moving them."),
            new CommandText("A group begins with its first consumer (`goqueue consume TOPIC --group NAME`) and keeps its place when all are gone."));
        AddList(tree, group);
        AddDescribe(tree, group);
        AddReset(tree, group);
        AddPause(tree, group, "pause", "Deliver nothing to a group until it is resumed; what its consumers have can still be finished.", "paused", isResume: false);
        AddPause(tree, group, "resume", "Deliver to a paused group again.", "resumed", isResume: true);
        AddDelete(tree, group);
        GroupPrioritiesCommand.AddTo(tree, group);
        GroupFileCommands.AddTo(tree, group);
    }

    public static Argument<string> Name() => new("group") { Description = "Name of the group." };

    private static void AddList(CommandTree tree, Command group)
    {
        Option<string?> search = OptionOf.Text("--search", "Only those with this text in their name.", "TEXT");
        tree.Add(
            group,
            new Command("list", "List the groups with their consumer lag.") { search },
            new CommandText(
                "LAG counts the unacknowledged messages in all partitions of the group's topics. "
                + "A + after the number means that some partitions are unavailable, so the lag may be higher. "
                + "A - means that the lag could not be determined within 30 seconds."),
            session => session.WithClientAsync(async client =>
            {
                string text = session.Get(search) ?? string.Empty;
                session.Results.Write(GroupResult.OfMany(await ListWithPositionsAsync(client, text, session.Cancel)));
                return ExitCode.Ok;
            }));
    }

    /// <summary>The positions are null for a group that was deleted meanwhile or could not be described in time.</summary>
    public static async Task<IEnumerable<(ConsumerGroup, IReadOnlyList<ConsumerGroupPosition>?)>> ListWithPositionsAsync(
        GoQueueClient client, string search, CancellationToken cancel)
    {
        IReadOnlyList<ConsumerGroup> groups = await client.Groups.ListAsync(search, cancel);
        IReadOnlyList<ConsumerGroupPosition>?[] positions = new IReadOnlyList<ConsumerGroupPosition>?[groups.Count];
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(LagTimeout);
        await Parallel.ForAsync(0, groups.Count, new ParallelOptions { MaxDegreeOfParallelism = DescribedAtOnce }, async (i, _) =>
        {
            try
            {
                positions[i] = (await client.Groups.DescribeAsync(groups[i].Name, timeout.Token)).Positions;
            }
            catch (Exception failure) when (failure is GoQueueException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                // The group is listed without lag.
            }
        });
        return groups.Zip(positions);
    }

    private static void AddDescribe(CommandTree tree, Command group)
    {
        Argument<string> name = Name();
        tree.Add(
            group,
            new Command("describe", "Show the members of a group, how far it is behind in every partition, and why partitions last moved.") { name },
            new CommandText(
                "LAG counts the messages that are not done, those in work (IN-FLIGHT) among them; AGE is that of the oldest.",
                ("goqueue group describe billing", "who reads what, and how far behind"),
                ("goqueue group describe billing -o json | jq '[.partitions[].lag] | add'", "the lag as one number")),
            session => session.WithClientAsync(async client =>
            {
                session.Results.Write(GroupResult.OfOne(await client.Groups.DescribeAsync(session.Get(name), session.Cancel)));
                return ExitCode.Ok;
            }));
    }

    private static void AddReset(CommandTree tree, Command group)
    {
        Argument<string> name = Name();
        Argument<string> topic = tree.ExistingTopic();
        Option<string?> to = OptionOf.Text("--to", "Where to go on: earliest, latest, or an offset.", "OFFSET");
        Option<string?> time = OptionOf.Text("--to-time", "Go on with the first message at or after this time: RFC 3339, ms since 1970, or -1h.", "TIME");
        Option<long?> partition = OptionOf.Whole("--partition", ["-p"], "Only this partition.", "NUMBER", 0, int.MaxValue);
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Only show what would change.");
        Option<string?> file = OptionOf.Text("--file", "Do exactly what a dry run has shown, as --dry-run -o json prints it, or nothing when the group stands elsewhere by now; - for standard input.", "PATH");
        tree.Add(
            group,
            new Command("reset-offsets", "Move a group to another place in a topic.") { name, topic, to, time, partition, dryRun, file },
            new CommandText(
                "Going back delivers messages again that were done; going forward leaves out messages that were not. Look first with --dry-run. A group with members is moved by such a plan only: they go on from there.",
                ("goqueue group reset-offsets billing orders --to earliest --dry-run", "what would change if everything came again"),
                ("goqueue group reset-offsets billing orders --to-time -2h", "the last two hours again"),
                ("goqueue group reset-offsets billing orders --file plan.json", "as a plan says; the group may be in use")),
            session => session.WithClientAsync(async client =>
            {
                session.Exclusive(to, time);
                if (session.Get(file) is { } path)
                {
                    foreach (Option other in new Option[] { to, time, partition, dryRun })
                    {
                        session.Exclusive(file, other);
                    }

                    session.Results.Write(GroupResult.OfMoves(await client.Groups.ResetOffsetsAsync(session.Get(name), session.Get(topic), await GroupFileCommands.ReadPlanAsync(session, path), session.Cancel)));
                    session.Notices.Say($"group {session.Get(name)} goes on from there");
                    return ExitCode.Ok;
                }

                bool isDry = session.Get(dryRun);
                IReadOnlyList<PositionMove> moves = await client.Groups.ResetOffsetsAsync(
                    session.Get(name), session.Get(topic), Target(session, session.Get(to), session.Get(time)), (int?)session.Get(partition), isDry, session.Cancel);
                session.Results.Write(GroupResult.OfMoves(moves));
                session.Notices.Say(isDry ? "nothing was changed: this is what it would do" : $"group {session.Get(name)} goes on from there");
                return ExitCode.Ok;
            }));
    }

    private static void AddDelete(CommandTree tree, Command group)
    {
        Argument<string> name = Name();
        Command command = new("delete", "Forget a group without members, with its place in every topic.") { name };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(string.Empty, ("goqueue group delete billing --dry-run", "the places that would be forgotten")),
            session => session.WithClientAsync(async client =>
            {
                if (!PlanOptions.Show(session, await client.Groups.DeleteAsync(plans.Ask(session, new GroupsDeleteRequest { Group = session.Get(name) }), session.Cancel)))
                {
                    session.Notices.Say($"group {session.Get(name)} deleted");
                }

                return ExitCode.Ok;
            }));
    }

    private static StartPosition Target(Session session, string? to, string? time) => (to?.ToLowerInvariant(), time) switch
    {
        (null, { } instant) => StartPosition.AtTime(OffsetsCommand.ReadTime(session, instant)),
        ("earliest" or "beginning", _) => StartPosition.Earliest,
        ("latest" or "end", _) => StartPosition.Latest,
        ({ } text, _) when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) => StartPosition.AtOffset(offset),
        (null, null) => throw CommandFailure.Usage("it is not said where to go on", "add --to earliest, --to latest, --to OFFSET or --to-time TIME"),
        _ => throw CommandFailure.Usage($"'{to}' (--to) is not a place", "use earliest, latest or an offset; for a time --to-time"),
    };

    private static void AddPause(CommandTree tree, Command group, string command, string description, string done, bool isResume)
    {
        Argument<string> name = Name();
        Command leaf = new(command, description) { name };
        PlanOptions plans = PlanOptions.Of(leaf);
        tree.Add(group, leaf, CommandText.None, session => session.WithClientAsync(async client =>
        {
            if (!PlanOptions.Show(session, await client.Groups.PauseAsync(plans.Ask(session, new GroupsPauseRequest { Group = session.Get(name), Resume = isResume }), session.Cancel)))
            {
                session.Notices.Say($"group {session.Get(name)} {done}");
            }

            return ExitCode.Ok;
        }));
    }
}
