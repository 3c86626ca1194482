using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Groups;

/// <summary>The settings of a declared group as a document and as table rows. The document has the names of the REST API.</summary>
internal static class GroupSettingsResult
{
    private const string Inherited = "topic setting";

    public static CommandResult Of(ConsumerGroupDefinition group)
    {
        string type = group.Type == ConsumerGroupType.Exclusive ? "exclusive" : "shared";
        string order = group.KeepKeyOrder is true ? "key" : "none";
        ResultTable table = new ResultTable("GROUP", group.Name).Add("type", type).Add("order", order);
        JsonObject document = new()
        {
            ["group"] = group.Name,
            ["type"] = type,
            ["order"] = order,
        };
        AddTo(table, document, group.Start, group.Settings);
        return new CommandResult(document, table);
    }

    /// <param name="settings">Null for a group that is not declared, which gets no rows.</param>
    public static void AddTo(ResultTable table, JsonObject document, StartPosition start, ConsumerGroupSettings? settings)
    {
        long? startTime = start.Time?.ToUnixTimeMilliseconds();
        string startName = start == StartPosition.Latest ? "latest" : "earliest";
        document["start"] = startTime is null ? startName : "unspecified";
        document["startTimeMs"] = startTime;
        document["settings"] = settings is null ? null : ToJson(settings);
        if (settings is null)
        {
            return;
        }

        int delays = settings.RetrySchedule.Count;
        int? attempts = settings.MaxAttempts ?? (delays > 0 ? delays + 1 : null);
        table
            .Add("topics", settings.Topics.Count > 0 ? string.Join(',', settings.Topics) : "-")
            .Add("start", startTime is { } time ? InstantText.Format(time) : startName)
            .Add("visibility", settings.Visibility is { } visibility ? DurationText.Format(visibility) : Inherited)
            .Add(
                "max attempts",
                attempts?.ToString(CultureInfo.InvariantCulture) ?? (settings.SqsQueue ? "unlimited (SQS queue)" : Inherited)
            )
            .Add("retry schedule", delays > 0 ? string.Join(',', settings.RetrySchedule.Select(DurationText.Format)) : Inherited)
            .Add("dead-letter topic", settings.DeadLetter is false ? "none" : settings.DeadLetterTopic ?? "TOPIC.dlq")
            .Add("durable leases", settings.DurableLeases is true ? "yes" : "no");
        (string Name, string? Value)[] optional =
        [
            ("filter", settings.Filter?.ReplaceLineEndings(" ")),
            ("rate", settings.Rate),
            ("burst", settings.Burst?.ToString(CultureInfo.InvariantCulture)),
            ("concurrency", settings.Concurrency?.ToString(CultureInfo.InvariantCulture)),
            ("key rate", settings.KeyRate),
            ("key burst", settings.KeyBurst?.ToString(CultureInfo.InvariantCulture)),
            ("key concurrency", settings.KeyConcurrency?.ToString(CultureInfo.InvariantCulture)),
            ("job queue", settings.JobQueue is true ? "yes" : null),
            ("observer", settings.Observer is true ? "yes" : null),
        ];
        foreach ((string name, string? value) in optional.Where(static setting => setting.Value is not null))
        {
            table.Add(name, value!);
        }
    }

    /// <summary>Describes a limit that the broker reports as holding messages back.</summary>
    public static string DescribeLimit(string limit, ConsumerGroupSettings? settings) =>
        limit switch
        {
            "rate" => $"the rate limit of {settings?.Rate}",
            "concurrency" => $"the concurrency limit of {settings?.Concurrency}",
            "keyRate" => $"the key rate limit of {settings?.KeyRate}",
            "keyConcurrency" => $"the key concurrency limit of {settings?.KeyConcurrency}",
            "memory" => "the memory for retries and other unsettled messages",
            "keyBacklog" => "the limit on throttled keys and messages per partition",
            "coordinator" => "the group's coordinator, which is unavailable",
            _ => limit,
        };

    private static JsonObject ToJson(ConsumerGroupSettings settings) =>
        new()
        {
            ["topics"] = new JsonArray([.. settings.Topics.Select(static topic => (JsonNode)topic)]),
            ["visibilityMs"] = (long?)settings.Visibility?.TotalMilliseconds,
            ["maxAttempts"] = settings.MaxAttempts,
            ["retryScheduleMs"] = new JsonArray([
                .. settings.RetrySchedule.Select(static delay => (JsonNode)(long)delay.TotalMilliseconds),
            ]),
            ["deadLetter"] = settings.DeadLetter,
            ["deadLetterTopic"] = settings.DeadLetterTopic,
            ["durableLeases"] = settings.DurableLeases,
            ["filter"] = settings.Filter,
            ["rate"] = settings.Rate,
            ["concurrency"] = settings.Concurrency,
            ["keyRate"] = settings.KeyRate,
            ["keyConcurrency"] = settings.KeyConcurrency,
            ["burst"] = settings.Burst,
            ["keyBurst"] = settings.KeyBurst,
            ["jobQueue"] = settings.JobQueue,
            ["observer"] = settings.Observer,
        };
}
