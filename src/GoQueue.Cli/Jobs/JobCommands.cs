using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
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
            new Command("job", "Create a job queue, and list, retry, dead-letter and cancel the single jobs of a shared group."),
            new CommandText("A job is a message as one group sees it. An action affects only that group, and is safe to repeat.")
        );
        AddCreateQueue(tree, group);
        AddCounts(tree, group);
        AddList(tree, group);
        AddGet(tree, group);
        AddAction(
            tree,
            group,
            new Command("retry", "Run retrying and snoozed jobs now."),
            new CommandText(
                "The attempt counts stay. To retry a dead job, pass the dead letter that goqueue job get shows to goqueue dlq redrive --position."
                    + Naming,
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

    private static void AddCreateQueue(CommandTree tree, Command parent)
    {
        Argument<string> name = new("name") { Description = "Topic name." };
        Option<string?> group = OptionOf.Text("--group", "Group name. Default: the topic name.", "GROUP");
        Option<long?> partitions = OptionOf.Whole(
            "--partitions",
            ["-p"],
            "Number of partitions. Default: the broker's default.",
            "COUNT",
            1,
            int.MaxValue
        );
        Option<TimeSpan?> history = OptionOf.Duration("--history", "How long ended jobs and their results are kept. Default: 7d.");
        tree.Add(
            parent,
            new Command("create-queue", "Create a topic and a shared group with defaults for background jobs.")
            {
                name,
                group,
                partitions,
                history,
            },
            new CommandText(
                "The topic keeps unprocessed jobs and has a job history. The group has durable leases, and makes 10 attempts over about "
                    + "three days. The command is idempotent, and keeps the settings of an existing queue.",
                ("goqueue job create-queue exports", "create the topic and the group exports")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    JobQueueOptions options = new()
                    {
                        Group = session.Get(group) ?? session.Get(name),
                        Partitions = (int)(session.Get(partitions) ?? 0),
                        History = session.Get(history),
                    };
                    TopicDescription topic = await client.Jobs.CreateQueueAsync(session.Get(name), options, session.Cancel);
                    TimeSpan kept = topic.Configuration.JobHistory.GetValueOrDefault();
                    JsonObject document = new()
                    {
                        ["topic"] = topic.Name,
                        ["group"] = options.Group,
                        ["partitions"] = topic.Partitions.Count,
                        ["jobHistoryMs"] = (long)kept.TotalMilliseconds,
                    };
                    ResultTable table = new("TOPIC", "GROUP", "PARTITIONS", "HISTORY");
                    table.Add(topic.Name, options.Group, $"{topic.Partitions.Count}", DurationText.Format(kept));
                    session.Results.Write(new CommandResult(document, table));
                    return ExitCode.Ok;
                })
        );
    }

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
                    return session.Notices.Report(counts.Unavailable);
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
                    List<UnavailablePartition> unavailable = [];
                    do
                    {
                        request.PageSize = (int)Math.Min(MaxPage, wanted - jobs.Count);
                        JobsListResponse page = await client.Jobs.ListPageAsync(request, session.Cancel);
                        jobs.AddRange(page.Jobs);
                        unavailable.AddRange([.. page.Unavailable.Except(unavailable)]);
                        request.PageToken = page.NextPageToken;
                    } while (request.PageToken.Length > 0 && jobs.Count < wanted);

                    bool hasMore = request.PageToken.Length > 0;
                    JsonObject document = new() { ["jobs"] = new JsonArray([.. jobs.Select(JobOutput.ToJson)]), ["hasMore"] = hasMore };
                    session.Results.Write(new CommandResult(document.With(unavailable), JobOutput.Of(jobs, request.State)));
                    string shown = $"{jobs.Count} {request.State.ToString().ToLowerInvariant()} {(jobs.Count == 1 ? "job" : "jobs")}";
                    session.Notices.Info(
                        hasMore ? $"showing the first {shown}; raise --max to see more" : $"{shown}; --state selects another state"
                    );
                    return session.Notices.Report(unavailable);
                })
        );
    }

    private static void AddGet(CommandTree tree, Command parent)
    {
        JobOptions options = new();
        Argument<string> topic = tree.ExistingTopic();
        Argument<string?> position = new("position") { Description = options.Positions.Description, Arity = ArgumentArity.ZeroOrOne };
        Option<string?> id = OptionOf.Text("--id", "Message id of the job, within the topic's job history or deduplication window.", "ID");
        Option<TimeSpan?> wait = OptionOf.Duration("--wait", "Wait at most this long for the job to end.");
        tree.Add(
            parent,
            new Command("get", "Show one job with its state, result, error and message.")
            {
                options.Group,
                topic,
                position,
                id,
                options.RunId,
                wait,
            },
            new CommandText(
                "With --wait, the exit code is 0 if the job has finished, 1 if it has ended in another state, and 4 if it is pending. "
                    + "The wait follows a replaced run to its successor.",
                ("goqueue job get senders mails 0/17", "show the job at offset 17 of partition 0"),
                ("goqueue job get senders mails --id welcome-17", "find a job by its message id"),
                ("goqueue job get senders mails --id welcome-17 --wait 1m", "wait for the result")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    JobsGetRequest request = new() { Group = session.Get(options.Group), Topic = session.Get(topic) };
                    Copy(session.Get(id), value => request.MessageId = value);
                    Copy(session.Get(options.RunId), value => request.RunId = value);
                    if (session.Find(position) is null != request.HasMessageId)
                    {
                        throw CommandFailure.Usage(
                            "name the job either by its position or by --id",
                            "see the positions with goqueue job list"
                        );
                    }

                    if (session.Find(position) is { } text)
                    {
                        (int partition, long offset) = JobOptions.ParsePosition(text);
                        request.Position = new JobPosition { Partition = partition, Offset = offset };
                    }

                    Job job = await client.Jobs.WaitAsync(request, TimeSpan.Zero, session.Cancel);
                    if (session.Get(wait) is { } timeout)
                    {
                        job = await WaitAsync(session, client.Jobs, request, job, timeout);
                    }

                    session.Results.Write(new CommandResult(JobOutput.ToJson(job), JobOutput.Of(job)));
                    return session.IsGiven(wait) && job.State != JobState.Finished ? throw NotFinished(job) : ExitCode.Ok;
                })
        );
    }

    private static async Task<Job> WaitAsync(Session session, GoQueueJobs jobs, JobsGetRequest request, Job job, TimeSpan timeout)
    {
        long started = Stopwatch.GetTimestamp();
        string? id = request.HasMessageId ? request.MessageId : job.Message?.MessageId;
        if (job.IsPending)
        {
            Copy(job.HasRunId && request.HasMessageId ? job.RunId : null, value => request.RunId = value);
            job = await jobs.WaitAsync(request, timeout, session.Cancel);
        }

        if (!job.HasReplacedBy || string.IsNullOrEmpty(id))
        {
            return job;
        }

        session.Notices.Info($"run {job.RunId} was replaced by run {job.ReplacedBy}");
        TimeSpan left = TimeSpan.FromTicks(Math.Max(0, (timeout - Stopwatch.GetElapsedTime(started)).Ticks));
        return await new JobHandle(jobs, request.Group, request.Topic, id) { RunId = job.ReplacedBy }.WaitAsync(left, session.Cancel);
    }

    private static CommandFailure NotFinished(Job job) =>
        job.IsPending
            ? new CommandFailure(
                ExitCode.PartlyDone,
                $"the job is still {JobOutput.StateOf(job)}",
                "raise --wait, or check the group's consumers"
            )
            : CommandFailure.Refused($"the job has ended in the state {JobOutput.StateOf(job)}", "see the job's error in the output");

    private static void AddAction(CommandTree tree, Command parent, Command command, CommandText text, string outcome, JobAction action)
    {
        JobOptions options = new();
        Argument<string> topic = tree.ExistingTopic();
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show which jobs would change, and change nothing.");
        Option<string?> reason = OptionOf.Text("--reason", "Stored with the dead-lettered message or in the message's trace.", "TEXT");
        Array.ForEach<Argument>([options.Group, topic, options.Positions], command.Add);
        Array.ForEach<Option>([options.Ids, options.RunId, options.State, options.Key, options.Error, dryRun], command.Add);
        bool hasReason = command.Name != "retry";
        if (hasReason)
        {
            command.Add(reason);
        }

        tree.Add(parent, command, text, session => session.WithClientAsync(async client =>
            {
                JobTarget target = options.ReadTarget(session, session.Get(topic)) with
                {
                    IsDryRun = session.Get(dryRun),
                    RunId = session.Get(options.RunId),
                };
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
