using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Jobs;

/// <summary><c>goqueue job</c>.</summary>
internal static class JobCommands
{
    private const int DefaultJobs = 50;
    private const int MaxPage = 1000;

    /// <summary>The table of an action shows at most this many jobs. The JSON output has all of them.</summary>
    private const int MaxRows = 100;

    private const string Naming =
        " Name the jobs by positions, by --id or by --state. A job that the action does not apply to stays unchanged, and the result "
        + "shows its actual state.";

    private delegate Task<IReadOnlyList<JobResult>> JobAction(GoQueueJobs jobs, JobTarget target, string? reason, CancellationToken cancel);

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("job", "List, retry, dead-letter and cancel the single jobs of a shared group."),
            new CommandText("A job is a message as one group sees it. An action affects only that group, and is safe to repeat.")
        );
        AddCounts(tree, group);
        AddList(tree, group);
        AddGet(tree, group);
        AddAction(
            tree,
            group,
            new Command("retry", "Run retrying and snoozed jobs now."),
            new CommandText(
                "The attempt counts stay. To retry a dead job, use goqueue dlq redrive --position." + Naming,
                ("goqueue job retry senders mails 0/17", "run one job now"),
                ("goqueue job retry senders mails --state retrying --error timeout", "run all jobs that failed with a timeout")
            ),
            "retried",
            static (jobs, target, _, cancel) => jobs.RetryAsync(target, cancel)
        );
        AddAction(
            tree,
            group,
            new Command("dead-letter", "Move jobs to the dead-letter queue without further attempts."),
            new CommandText(
                "A running job can only be cancelled." + Naming,
                ("goqueue job dead-letter senders mails 0/17 --reason 'no such address'", "dead-letter one job")
            ),
            "dead-lettered",
            static (jobs, target, reason, cancel) => jobs.DeadLetterAsync(target, reason, cancel)
        );
        AddAction(
            tree,
            group,
            new Command("cancel", "Cancel jobs, so that the group never receives them again."),
            new CommandText(
                "The handler of a running job is cancelled at its next lease renewal." + Naming,
                ("goqueue job cancel senders mails --id welcome-17", "cancel a job by its message id"),
                ("goqueue job cancel senders mails --state waiting --key customer-17 --dry-run", "show which jobs would be cancelled")
            ),
            "cancelled",
            static (jobs, target, reason, cancel) => jobs.CancelAsync(target, reason, cancel)
        );
    }

    private static Option<string?> TopicOption() =>
        OptionOf.Text("--topic", "Only the jobs of this topic. Default: all topics of the group.", "TOPIC");

    private static void AddCounts(CommandTree tree, Command parent)
    {
        JobOptions options = new();
        Option<string?> topic = TopicOption();
        tree.Add(
            parent,
            new Command("counts", "Count the jobs of a group by state.") { options.Group, topic },
            new CommandText(string.Empty, ("goqueue job counts senders", "show the counts of each topic")),
            session =>
                session.WithClientAsync(async client =>
                {
                    JobsCountResponse counts = await client.Jobs.CountAsync(session.Get(options.Group), session.Get(topic), session.Cancel);
                    session.Results.Write(new CommandResult(JobOutput.ToJson(counts), JobOutput.Of(counts)));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddList(CommandTree tree, Command parent)
    {
        JobOptions options = new();
        Option<string?> topic = TopicOption();
        Option<long?> max = OptionOf.Whole("--max", ["-n"], $"Number of jobs to show. Default: {DefaultJobs}.", "COUNT", 1, 1_000_000);
        tree.Add(
            parent,
            new Command("list", "List the jobs of a group in one state.")
            {
                options.Group,
                options.State,
                topic,
                options.Key,
                options.Error,
                max,
            },
            new CommandText(
                "Without --state, the command lists the retrying jobs.",
                ("goqueue job list senders", "show the retrying jobs with their errors and next runs"),
                ("goqueue job list senders --state running", "show the consumer, duration and progress of each running job")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    JobsListRequest request = new()
                    {
                        Group = session.Get(options.Group),
                        State = session.Get(options.State) ?? JobState.Retrying,
                    };
                    Copy(session.Get(topic), value => request.Topic = value);
                    Copy(session.Get(options.Key), value => request.Key = value);
                    Copy(session.Get(options.Error), value => request.Error = value);
                    long wanted = session.Get(max) ?? DefaultJobs;
                    List<Job> jobs = [];
                    do
                    {
                        request.PageSize = (int)Math.Min(MaxPage, wanted - jobs.Count);
                        JobsListResponse page = await client.Jobs.ListPageAsync(request, session.Cancel);
                        jobs.AddRange(page.Jobs);
                        request.PageToken = page.NextPageToken;
                    } while (request.PageToken.Length > 0 && jobs.Count < wanted);

                    bool hasMore = request.PageToken.Length > 0;
                    JsonObject document = new() { ["jobs"] = new JsonArray([.. jobs.Select(JobOutput.ToJson)]), ["hasMore"] = hasMore };
                    session.Results.Write(new CommandResult(document, JobOutput.Of(jobs, request.State)));
                    if (hasMore)
                    {
                        session.Notices.Info($"showing the first {jobs.Count} jobs; raise --max to see more");
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static void AddGet(CommandTree tree, Command parent)
    {
        JobOptions options = new();
        Argument<string> topic = tree.ExistingTopic();
        Argument<string?> position = new("position") { Description = options.Positions.Description, Arity = ArgumentArity.ZeroOrOne };
        Option<string?> id = OptionOf.Text("--id", "Message id of the job, within the topic's deduplication window.", "ID");
        tree.Add(
            parent,
            new Command("get", "Show one job with its state, error and message.") { options.Group, topic, position, id },
            new CommandText(
                string.Empty,
                ("goqueue job get senders mails 0/17", "show the job at offset 17 of partition 0"),
                ("goqueue job get senders mails --id welcome-17", "find a job by its message id")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string group = session.Get(options.Group);
                    Job job = (session.Find(position), session.Get(id)) switch
                    {
                        ({ } text, null) when JobOptions.ParsePosition(text) is var at => await client.Jobs.GetAsync(
                            group,
                            session.Get(topic),
                            at.Partition,
                            at.Offset,
                            session.Cancel
                        ),
                        (null, { } messageId) => await client.Jobs.FindAsync(group, session.Get(topic), messageId, session.Cancel),
                        _ => throw CommandFailure.Usage(
                            "name the job either by its position or by --id",
                            "see the positions with goqueue job list"
                        ),
                    };
                    session.Results.Write(new CommandResult(JobOutput.ToJson(job), JobOutput.Of(job)));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddAction(CommandTree tree, Command parent, Command command, CommandText text, string outcome, JobAction action)
    {
        JobOptions options = new();
        Argument<string> topic = tree.ExistingTopic();
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show which jobs would change, and change nothing.");
        Option<string?> reason = OptionOf.Text("--reason", "Stored with the dead-lettered message or in the message's trace.", "TEXT");
        Array.ForEach<Argument>([options.Group, topic, options.Positions], command.Add);
        Array.ForEach<Option>([options.Ids, options.State, options.Key, options.Error, dryRun], command.Add);
        bool hasReason = command.Name != "retry";
        if (hasReason)
        {
            command.Add(reason);
        }

        tree.Add(parent, command, text, session => session.WithClientAsync(async client =>
            {
                JobTarget target = options.ReadTarget(session, session.Get(topic)) with { IsDryRun = session.Get(dryRun) };
                IReadOnlyList<JobResult> results = await action(
                    client.Jobs,
                    target,
                    hasReason ? session.Get(reason) : null,
                    session.Cancel
                );
                int changed = results.Count(static result => result.Changed);
                JsonObject document = new() { ["results"] = new JsonArray([.. results.Select(JobOutput.ToJson)]), ["changed"] = changed };
                session.Results.Write(new CommandResult(document, JobOutput.Of(results.Take(MaxRows), target.IsDryRun)));
                session.Notices.Info(
                    target.IsDryRun
                        ? $"dry run: {changed} of {results.Count} jobs would be {outcome}"
                        : $"{changed} of {results.Count} jobs {outcome}"
                );
                return results.Count(static result => result.Job.State == JobState.Unspecified) is > 0 and var unknown
                    ? throw CommandFailure.Refused($"{unknown} of the named jobs do not exist", "see the positions with goqueue job list")
                    : ExitCode.Ok;
            }));
    }

    private static void Copy(string? value, Action<string> set)
    {
        if (value is not null)
        {
            set(value);
        }
    }
}
