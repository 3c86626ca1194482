using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Groups;

/// <summary>The settings of a declared group as options of <c>group create</c> and <c>group alter</c>.</summary>
internal sealed class GroupSettingOptions
{
    /// <summary>The API name of the setting behind each option.</summary>
    private static readonly Dictionary<string, string> ApiNames = new(StringComparer.OrdinalIgnoreCase)
    {
        ["topic"] = "topics",
        ["visibility"] = "visibilityMs",
        ["max-attempts"] = "maxAttempts",
        ["retry-schedule"] = "retryScheduleMs",
        ["dead-letter"] = "deadLetter",
        ["dead-letter-topic"] = "deadLetterTopic",
        ["durable-leases"] = "durableLeases",
        ["filter"] = "filter",
        ["rate"] = "rate",
        ["concurrency"] = "concurrency",
        ["key-rate"] = "keyRate",
        ["key-concurrency"] = "keyConcurrency",
        ["burst"] = "burst",
        ["key-burst"] = "keyBurst",
        ["job-queue"] = "jobQueue",
        ["observer"] = "observer",
    };

    private readonly Option<string[]> topics = OptionOf.Texts(
        "--topic",
        ["--topics"],
        "Topic name or pattern, or a comma-separated list. Replaces the group's topics.",
        "TOPIC"
    );
    private readonly Option<TimeSpan?> visibility = OptionOf.Duration(
        "--visibility",
        "Lease duration in a shared group. Default: the topic's setting."
    );
    private readonly Option<long?> maxAttempts = OptionOf.Whole(
        "--max-attempts",
        [],
        "Failed deliveries before a message is dead-lettered. Default: the number of retry delays plus 1, or the topic's setting.",
        "NUMBER",
        1,
        1000
    );
    private readonly Option<string?> retrySchedule = OptionOf.Text(
        "--retry-schedule",
        "Delay after each failure, such as 5s,5m,2h; the last delay repeats. Default: the topic's backoff.",
        "DELAYS"
    );
    private readonly Option<bool?> deadLetter = OptionOf.Choice(
        "--dead-letter",
        [],
        "Dead-letter messages that have finally failed; false discards them. Default: the topic's setting.",
        ("true", true),
        ("false", false)
    );
    private readonly Option<string?> deadLetterTopic = OptionOf.Text(
        "--dead-letter-topic",
        "Dead-letter topic of the group; must end with .dlq. Default: TOPIC.dlq.",
        "TOPIC"
    );
    private readonly Option<bool> durableLeases = OptionOf.Flag(
        "--durable-leases",
        "Replicate leases, so that a running job is not redelivered after a leader failover."
    );
    private readonly Option<string?> filter = OptionOf.Text(
        "--filter",
        "Deliver only the messages that match this CEL expression over key, headers and priority.",
        "EXPRESSION"
    );
    private readonly Option<string?> rate = OptionOf.Text(
        "--rate",
        "Limit on deliveries across all consumers, such as 100/s, 30/m or 5/10s.",
        "RATE"
    );
    private readonly Option<long?> concurrency = OptionOf.Whole(
        "--concurrency",
        [],
        "Limit on in-flight messages across all consumers.",
        "NUMBER",
        1,
        1_000_000
    );
    private readonly Option<string?> keyRate = OptionOf.Text("--key-rate", "Limit on deliveries for each message key.", "RATE");
    private readonly Option<long?> keyConcurrency = OptionOf.Whole(
        "--key-concurrency",
        [],
        "Limit on in-flight messages for each message key.",
        "NUMBER",
        1,
        1_000_000
    );

    private readonly Option<long?> burst = OptionOf.Whole(
        "--burst",
        [],
        "Deliveries that --rate saves up while consumers are idle or late. Default: those of 100 ms.",
        "NUMBER",
        1,
        1_000_000
    );

    private readonly Option<long?> keyBurst = OptionOf.Whole(
        "--key-burst",
        [],
        "Deliveries that --key-rate saves up for each key. Default: those of 100 ms.",
        "NUMBER",
        1,
        1_000_000
    );

    private readonly Option<bool> jobQueue = OptionOf.Flag(
        "--job-queue",
        "Use the retry schedule and the durable leases of a job queue whenever a declaration omits them. Retention still deletes the "
            + "unprocessed jobs of an ordinary topic; see goqueue job create-queue."
    );

    private readonly Option<bool> observer = OptionOf.Flag("--observer", "Never count this group for the uniqueness of a job.");

    private Option[] All =>
        [
            topics,
            visibility,
            maxAttempts,
            retrySchedule,
            deadLetter,
            deadLetterTopic,
            durableLeases,
            filter,
            rate,
            burst,
            concurrency,
            keyRate,
            keyBurst,
            keyConcurrency,
            jobQueue,
            observer,
        ];

    /// <summary>Accepts the names of options and the names of the API. The broker rejects any other name.</summary>
    public static string[] ToApiNames(IEnumerable<string> names) =>
        [.. Split(names).Select(static name => ApiNames.GetValueOrDefault(name, name))];

    public void AddTo(Command command) => Array.ForEach(All, command.Options.Add);

    public bool AreGiven(Session session) => All.Any(session.IsGiven);

    public ConsumerGroupSettings Read(Session session, IEnumerable<string> topicArguments) =>
        new()
        {
            Topics = [.. Split(topicArguments.Concat(session.Get(topics) ?? []))],
            Visibility = session.Get(visibility),
            MaxAttempts = (int?)session.Get(maxAttempts),
            RetrySchedule = session.Get(retrySchedule) is { } delays ? [.. Split([delays]).Select(ParseDelay)] : [],
            DeadLetter = session.Get(deadLetter),
            DeadLetterTopic = session.Get(deadLetterTopic),
            DurableLeases = session.IsGiven(durableLeases) ? session.Get(durableLeases) : null,
            Filter = session.Get(filter),
            Rate = session.Get(rate),
            Concurrency = (int?)session.Get(concurrency),
            KeyRate = session.Get(keyRate),
            KeyConcurrency = (int?)session.Get(keyConcurrency),
            Burst = (int?)session.Get(burst),
            KeyBurst = (int?)session.Get(keyBurst),
            JobQueue = session.IsGiven(jobQueue) ? session.Get(jobQueue) : null,
            Observer = session.IsGiven(observer) ? session.Get(observer) : null,
        };

    private static IEnumerable<string> Split(IEnumerable<string> lists) =>
        lists.SelectMany(static list => list.TrimEnd(',', ' ').Split(',', StringSplitOptions.TrimEntries));

    /// <summary>Rejects "5m 30s", which could mean one delay or two.</summary>
    private static TimeSpan ParseDelay(string text) =>
        !text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Any(static word => char.IsAsciiDigit(word[0]))
        && DurationText.TryParse(text, out TimeSpan delay)
            ? delay
            : throw CommandFailure.Usage(
                $"'{text}' (--retry-schedule) is not a valid delay",
                "use durations with units, separated by commas, such as 5s,5m,2h"
            );
}
