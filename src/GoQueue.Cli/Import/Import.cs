using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Import;

/// <summary>Runs an import: it copies topics and groups, restores the relaxed limits, and compares the two clusters.</summary>
internal sealed class Import
{
    private const int MaxFailures = 20;
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long --follow keeps copying the remaining messages after Ctrl-C.</summary>
    private static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(30);

    private readonly Session session;
    private readonly GoQueueClient client;
    private readonly KafkaSource source;
    private readonly CopyJournal journal;
    private readonly ImportOptions options;
    private readonly ImportNotes notes;
    private readonly TargetTopics targets;
    private readonly RelaxedLimits limits;
    private readonly ResumePositions positions;
    private readonly GroupCopy groups;
    private readonly ImportReport report;
    private readonly PartitionerDetection partitioners;
    private readonly Stopwatch draining = new();
    private IReadOnlyList<SourceTopic> topics = [];

    public Import(Session session, GoQueueClient client, KafkaSource source, CopyJournal journal, ImportOptions options)
    {
        (this.session, this.client, this.source, this.journal, this.options) = (session, client, source, journal, options);
        partitioners = new PartitionerDetection(source);
        notes = new ImportNotes(session.Notices.Info);
        targets = new TargetTopics(client, journal, options, notes);
        limits = new RelaxedLimits(client, journal, targets, notes);
        positions = new ResumePositions(journal, options, notes);
        groups = new GroupCopy(client, journal, session.Notices.Info);
        report = new ImportReport(journal, groups, notes, options);
    }

    /// <summary>With --follow, Ctrl-C is the normal end and cancels nothing.</summary>
    private CancellationToken Cancel => options.Follows ? CancellationToken.None : session.Cancel;

    public async Task<ExitCode> PreviewAsync()
    {
        await DiscoverAsync();
        topics = await partitioners.AddToAsync(topics);
        if ((await client.Admin.ListTopicsAsync(session.Cancel)).Any(static topic => topic.Name == CopyJournal.Topic))
        {
            await journal.LoadAsync(session.Cancel);
        }

        TopicPlan[] plans = await targets.PlanAsync(topics);
        session.Results.Write(await ImportPreview.CreateAsync(source, plans, options, session.Cancel));
        Array.ForEach(plans, plan => plan.Notes.ForEach(note => notes.Add(plan.Source.Name, note)));
        CommandFailure[] problems = [.. plans.Select(static plan => plan.Problem).OfType<CommandFailure>()];
        foreach (CommandFailure problem in problems.SkipLast(1))
        {
            notes.Add($"{problem.Message}; {problem.Next}");
        }

        return problems.Length == 0 ? ExitCode.Ok : throw problems[^1];
    }

    public async Task<ExitCode> RunAsync()
    {
        await DiscoverAsync();
        await client.Admin.ListTopicsAsync(CopyJournal.Topic, session.Cancel); // a wrong address fails without retries
        try
        {
            await RetryAsync(CopyAsync);
            Cancel.ThrowIfCancellationRequested();
            session.Notices.Info("comparing the copy with Kafka");
            await RetryAsync(CompareAsync);
        }
        catch (OperationCanceledException) when (Cancel.IsCancellationRequested)
        {
            report.Comparisons.Clear();
            session.Results.Write(report.ToResult(topics));
            session.Notices.Info("the copy is not verified; run the import again to resume");
            return ExitCode.Interrupted;
        }

        session.Results.Write(report.ToResult(topics));
        report.ThrowIfIncomplete();
        return ExitCode.Ok;
    }

    private async Task DiscoverAsync()
    {
        IReadOnlyList<SourceTopic> found = await source.TopicsAsync(options.Topics, notes.Add);
        IEnumerable<string> expected = options
            .Topics.Where(static name => !name.AsSpan().ContainsAny('*', '?'))
            .Concat(topics.Select(static topic => topic.Name));
        if (expected.Except(found.Select(static topic => topic.Name)).FirstOrDefault() is { } missing)
        {
            throw CommandFailure.Refused(
                $"topic {missing} {(topics.Count == 0 ? "does not exist" : "was deleted")} in Kafka, or the user lacks Describe on it",
                "check the ACLs in Kafka, or rerun the import without the topic"
            );
        }

        foreach (string pattern in options.Topics.Where(pattern => !found.Any(topic => KafkaSource.MatchesAny(topic.Name, [pattern]))))
        {
            notes.Add($"no topic in Kafka matches {pattern}");
        }

        topics =
            found.Count > 0
                ? found
                : throw CommandFailure.Refused("no matching topics in Kafka", "list its topics with --dry-run and without --topics");
    }

    private async Task CopyAsync()
    {
        await journal.TakeOverAsync(Cancel);
        foreach (
            string gone in journal
                .Topics.Except(topics.Select(static topic => topic.Name))
                .Where(name => KafkaSource.MatchesAny(name, options.Topics))
        )
        {
            notes.Add(gone, "Kafka no longer lists it, so its copy is neither continued nor compared");
        }

        using SourceReader reader = source.Open(options.BytesPerSecond);
        KafkaMirror mirror = new(client, reader, journal, limits);
        await RefreshAsync(mirror, reassigns: true);
        Stopwatch sinceRefresh = Stopwatch.StartNew();
        while (
            !Cancel.IsCancellationRequested
            && draining.Elapsed < MaxDrain
            && (!mirror.HasReachedGoals || (options.Follows && !draining.IsRunning))
        )
        {
            report.Copied += await mirror.CopyBatchAsync(Cancel);
            if (options.Follows && session.Interruption.Happened && !draining.IsRunning)
            {
                session.Notices.Info("copying the remaining messages before the comparison; press Ctrl-C again to exit immediately");
                await RefreshAsync(mirror, reassigns: true);
                draining.Start();
            }
            else if (sinceRefresh.Elapsed > RefreshInterval)
            {
                await RefreshAsync(mirror, reassigns: false);
                await CopyGroupsAsync();
                sinceRefresh.Restart();
            }
        }

        await limits.RestoreAsync();
        await CopyGroupsAsync();
    }

    /// <summary>Picks up new topics, partitions and settings, and reports the lag.</summary>
    private async Task RefreshAsync(KafkaMirror mirror, bool reassigns)
    {
        int partitions = topics.Sum(static topic => topic.PartitionCount);
        await DiscoverAsync();
        reassigns |= await targets.PrepareAsync(await partitioners.AddToAsync(topics));
        Dictionary<TopicPartition, long> starts = await source.OffsetsAsync(topics, OffsetSpec.Earliest());
        Dictionary<TopicPartition, long> ends = await source.OffsetsAsync(topics, OffsetSpec.Latest());
        if (reassigns || ends.Count != partitions)
        {
            mirror.Assign([.. ends.Select(end => positions.Resume(end.Key, starts[end.Key], end.Value))], ends);
        }

        long[] lags = [.. ends.Select(end => end.Value - positions.NextOf(end.Key)).Where(static lag => lag > 0)];
        session.Notices.Info(
            $"{report.Copied:N0} messages copied, lag {lags.Sum():N0}{(lags.Length > 0 ? $" in {lags.Length} of {ends.Count} partitions" : null)}"
        );
    }

    private async Task CopyGroupsAsync()
    {
        List<SourceCommit> commits = await source.CommitsAsync(options.Groups, topics);
        await groups.CopyAsync(commits, await source.OffsetsAsync(topics, OffsetSpec.Latest()));
        await groups.RecordAsync();
        foreach (
            string group in options.Groups.Where(static name => !name.Contains('*')).Except(commits.Select(static commit => commit.Group))
        )
        {
            notes.Add($"group {group} has no committed offsets for these topics in Kafka");
        }
    }

    private async Task CompareAsync()
    {
        using SourceReader reader = source.Open(options.BytesPerSecond);
        Stopwatch sinceReport = Stopwatch.StartNew();
        foreach (TopicPartition partition in Uncompared().Where(journal.HasStarted))
        {
            PartitionComparison comparison = new(partition);
            bool isCompacted =
                targets.Known.GetValueOrDefault(partition.Topic)?.Configuration.Cleanup
                is TopicCleanup.Compact
                    or TopicCleanup.CompactDelete;
            await comparison.RunAsync(client, reader, journal[partition], isCompacted, Cancel);
            report.Comparisons.Add(comparison);
            if (comparison.Aborted > 0)
            {
                notes.Add(
                    partition.Topic,
                    $"partition {partition.Partition.Value} has {comparison.Aborted} aborted messages, which are duplicates for consumers "
                        + $"without isolation.level=read_committed; {TopicPlan.StartOver(partition.Topic)}"
                );
            }

            if (sinceReport.Elapsed > RefreshInterval)
            {
                session.Notices.Info($"{report.Comparisons.Count} partitions compared");
                sinceReport.Restart();
            }
        }

        // Messages, partitions and topics that Kafka received during the comparison also make the copy incomplete.
        await DiscoverAsync();
        Dictionary<TopicPartition, long> ends = await source.OffsetsAsync(topics, OffsetSpec.Latest());
        report.Comparisons.AddRange(Uncompared().Select(static partition => new PartitionComparison(partition)));
        report.Comparisons.ForEach(one => one.Lag = Math.Max(0, ends.GetValueOrDefault(one.Partition) - positions.NextOf(one.Partition)));

        TopicPartition[] Uncompared() =>
            [.. topics.SelectMany(static topic => topic.Partitions).Except(report.Comparisons.Select(static one => one.Partition))];
    }

    private async Task RetryAsync(Func<Task> step)
    {
        for (int failures = 0; ; )
        {
            long before = report.Copied + report.Comparisons.Count;
            try
            {
                await step();
                return;
            }
            catch (GoQueueException fenced) when (fenced.Code is Core.ErrorCode.InvalidProducerEpoch or Core.ErrorCode.TransactionEnded)
            {
                throw CommandFailure.Refused(
                    "another import has taken over, or the import's transaction was aborted",
                    "run one import at a time; each resumes where the previous one stopped",
                    fenced
                );
            }
            catch (Exception failure)
                when (failure
                        is GoQueueException { IsRetriable: true }
                            or KafkaException
                            {
                                Error:
                                { IsFatal: false, Code: not (ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed) }
                            }
                )
            {
                failures = report.Copied + report.Comparisons.Count > before ? 1 : failures + 1;
                if (failures > (session.Interruption.Happened ? 1 : MaxFailures))
                {
                    throw;
                }

                session.Notices.Info($"{failure.Message}; retrying");
                await Task.Delay(Backoff, Cancel);
            }
        }
    }
}
