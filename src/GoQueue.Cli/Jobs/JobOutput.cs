using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Jobs;

/// <summary>Jobs as tables and documents. The documents have the names of the REST API.</summary>
internal static class JobOutput
{
    private const int MaxCellLength = 60;

    public static JsonNode ToJson(IMessage message) => JsonNode.Parse(MessageJson.ToText(message))!;

    /// <summary>Adds the counts to the description of a group.</summary>
    public static void AddTo(CommandResult group, JobCounts counts)
    {
        group.Document["jobs"] = ToJson(counts);
        group
            .Tables[0]
            .Add(
                "jobs",
                $"{Estimate(counts, counts.Waiting)} waiting, {Text(counts.Running)} running, {Text(counts.Retrying)} retrying, "
                    + $"{Estimate(counts, counts.Delayed)} delayed, {Estimate(counts, counts.Throttled)} throttled, "
                    + $"{Text(counts.Dead)}{(counts.HasMoreDead ? "+" : string.Empty)} dead"
            );
        group
            .Tables[0]
            .Add(
                "ready",
                !counts.HasReady ? "unknown"
                    : counts.Ready == 0 ? "0"
                    : $"{Text(counts.Ready)}, the oldest for {AgeOf(counts.Ready, counts.OldestReadyAgeMs)}"
            );
    }

    public static ResultTable Of(JobsCountResponse counts) =>
        new ResultList<TopicJobCounts>(counts.ByTopic)
            .Column("TOPIC", static one => one.Topic)
            .RightColumn("WAITING", static one => Estimate(one.Counts, one.Counts.Waiting))
            .NumberColumn("RUNNING", static one => one.Counts.Running)
            .NumberColumn("RETRYING", static one => one.Counts.Retrying)
            .RightColumn("DELAYED", static one => Estimate(one.Counts, one.Counts.Delayed))
            .RightColumn("THROTTLED", static one => Estimate(one.Counts, one.Counts.Throttled))
            .RightColumn("DEAD", static one => Text(one.Counts.Dead) + (one.Counts.HasMoreDead ? "+" : string.Empty))
            .RightColumn("READY", static one => one.Counts.HasReady ? Text(one.Counts.Ready) : "-")
            .RightColumn("OLDEST-READY", static one => AgeOf(one.Counts.Ready, one.Counts.OldestReadyAgeMs))
            .ToTable();

    public static ResultTable Of(IEnumerable<Job> jobs, JobState state)
    {
        ResultList<Job> list = new ResultList<Job>(jobs)
            .Column("TOPIC", static job => job.Topic)
            .Column("POSITION", PositionOf)
            .Column("KEY", static job => Cell(job.Message is { HasKey: true } ? job.Message.Key : job.Message?.KeyBase64))
            .Column("TYPE", static job => Cell(job.Message?.Type));
        list = state switch
        {
            JobState.Running => list.RightColumn("ATTEMPT", AttemptsOf)
                .Column("CONSUMER", static job => Cell(job.Consumer))
                .RightColumn("DURATION", DurationOf)
                .Column("PROGRESS", static job => job.Cancelling ? "(cancelling)" : Cell(job.Progress)),
            JobState.Retrying or JobState.Delayed => list.RightColumn("ATTEMPTS", AttemptsOf)
                .Column("NEXT-RUN", static job => InstantText.Format(job.NextRunMs))
                .Column("ERROR", static job => Cell(TerminalText.FirstLine(job.Error))),
            JobState.Throttled => list.Column("LIMIT", static job => Cell(job.ThrottledBy)),
            JobState.Dead => list.Column("ID", static job => Cell(job.Message?.MessageId))
                .NumberColumn("ATTEMPTS", static job => job.Attempts)
                .Column("DEAD-LETTER", DeadLetterOf)
                .Column("ERROR", static job => Cell(TerminalText.FirstLine(job.Error))),
            JobState.Finished => list.Column("ID", static job => Cell(job.Message?.MessageId))
                .NumberColumn("ATTEMPTS", static job => job.Attempts)
                .Column("ENDED", static job => Cell(EndOf(job)))
                .Column("RESULT", static job => Cell(ResultOf(job))),
            JobState.Cancelled => list.Column("ID", static job => Cell(job.Message?.MessageId))
                .Column("ENDED", static job => Cell(EndOf(job)))
                .Column("REPLACED-BY", static job => Cell(job.ReplacedBy))
                .Column("ERROR", static job => Cell(TerminalText.FirstLine(job.Error))),
            JobState.Waiting => list.Column("ENQUEUED", static job =>
                job.Message is null ? "-" : InstantText.Format(job.Message.TimestampMs)
            ),
            _ => list,
        };
        return list.Column("VALUE", static job => Cell(ValueOf(job))).ToTable();
    }

    public static ResultTable Of(Job job)
    {
        (string Name, string? Value)[] facts =
        [
            ("state", StateOf(job)),
            ("attempts", AttemptsOf(job)),
            ("next run", job.HasNextRunMs ? InstantText.Format(job.NextRunMs) : null),
            ("throttled by", job.ThrottledBy),
            ("consumer", job.Consumer),
            ("duration", job.HasRunningMs ? DurationOf(job) : null),
            ("progress", job.Progress),
            ("ended", EndOf(job)),
            ("result", ResultOf(job)),
            ("error", job.Error),
            ("published", job.Message is null ? null : InstantText.Format(job.Message.TimestampMs)),
            ("message id", job.Message?.MessageId),
            ("run id", job.RunId),
            ("replaced by", job.ReplacedBy),
            ("dead letter", job.DeadLetter is null ? null : DeadLetterOf(job)),
            ("type", job.Message?.Type),
            ("key", job.Message?.Key),
            ("value", ValueOf(job)),
        ];
        ResultTable table = new("JOB", $"{job.Topic} {PositionOf(job)}");
        foreach ((string name, string? value) in facts.Where(static fact => !string.IsNullOrEmpty(fact.Value)))
        {
            // The further lines of a stack trace have no name, so they cannot be mistaken for other fields.
            string[] lines = name == "error" ? LinesOf(value!) : [value!];
            for (int i = 0; i < lines.Length; i++)
            {
                table.Add(i == 0 ? name : string.Empty, lines[i]);
            }
        }

        return table;
    }

    public static ResultTable Of(IEnumerable<JobResult> results, bool isDryRun) =>
        new ResultList<JobResult>(results)
            .Column("JOB", static one => one.Job.Offset < 0 ? one.MessageId : PositionOf(one.Job))
            .Column("STATE", static one => StateOf(one.Job))
            .Column("RESULT", one => !one.Changed ? $"unchanged: {one.Detail}"
                : isDryRun ? "would change"
                : "changed")
            .ToTable();

    public static string AgeOf(long ready, long millis) => ready > 0 ? DurationText.Format(TimeSpan.FromSeconds(millis / 1000)) : "-";

    private static string Estimate(JobCounts counts, long count) => (counts.IsEstimate && count > 0 ? "~" : string.Empty) + Text(count);

    public static string StateOf(Job job) =>
        job.Cancelling ? "running (cancelling)"
        : job.State == JobState.Unspecified ? "unknown"
        : job.State.ToString().ToLowerInvariant();

    private static string[] LinesOf(string text) =>
        [.. text.TrimEnd().Split('\n').Select(static line => line.TrimEnd('\r').Replace("\t", "    ", StringComparison.Ordinal))];

    private static string? EndOf(Job job) => job.HasEndedMs ? InstantText.Format(job.EndedMs) : null;

    private static string ResultOf(Job job) => job.ResultHidden ? "(hidden: needs the consume permission on the group)" : job.Result;

    private static string PositionOf(Job job) => $"{Text(job.Partition)}/{Text(job.Offset)}";

    private static string DeadLetterOf(Job job) => $"{job.DeadLetter.Topic} {Text(job.DeadLetter.Partition)}/{Text(job.DeadLetter.Offset)}";

    private static string AttemptsOf(Job job) => job.HasMaxAttempts ? $"{Text(job.Attempts)}/{Text(job.MaxAttempts)}" : Text(job.Attempts);

    private static string DurationOf(Job job) => job.HasRunningMs ? DurationText.Format(TimeSpan.FromSeconds(job.RunningMs / 1000)) : "-";

    private static string? ValueOf(Job job) =>
        job.Message is { HasValueBase64: true } binary ? $"({Text(binary.ValueSize)} bytes)" : job.Message?.Value;

    private static string Cell(string? text) =>
        string.IsNullOrEmpty(text) ? "-"
        : text.Length <= MaxCellLength ? text
        : Core.Text.BoundedText.Cut(text, MaxCellLength - 3) + "...";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
