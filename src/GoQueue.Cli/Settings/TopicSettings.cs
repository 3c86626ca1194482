using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Topics;
using GoQueue.Client;

namespace GoQueue.Cli.Settings;

/// <summary>The settings of a topic with the verbs of <c>goqueue config</c>; the names are those of the REST interface.</summary>
internal static class TopicSettings
{
    public static CommandResult Result(TopicDescription topic, IReadOnlyCollection<string> keys)
    {
        JsonObject all = TopicSettingText.ToJson(topic.Configuration);
        JsonObject some = keys.Count == 0 ? all : new JsonObject(keys.Select(key => KeyValuePair.Create(key, Find(all, key)?.DeepClone())));
        ResultTable table = new("KEY", "VALUE");
        foreach ((string key, JsonNode? value) in some)
        {
            table.Add(key, TextOf(value));
        }

        return new CommandResult(some, table);
    }

    public static string Value(TopicDescription topic, string key) => TextOf(Find(TopicSettingText.ToJson(topic.Configuration), key));

    public static async Task<ExitCode> SetAsync(Session session, GoQueueClient client, string topic, IEnumerable<string> pairs)
    {
        TopicConfiguration changes = TopicSettingText.Parse(pairs);
        TopicDescription altered = await client.Admin.AlterTopicAsync(topic, changes, null, session.Cancel);
        session.Notices.Info($"topic {altered.Name} updated to version {altered.Version}");
        TopicCommands.ReportDurations(session, changes, altered);
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> UnsetAsync(Session session, GoQueueClient client, string topic, IReadOnlyCollection<string> keys)
    {
        TopicDescription altered = await client.Admin.UnsetTopicSettingsAsync(topic, keys, session.Cancel);
        foreach (string key in keys)
        {
            session.Notices.Info($"{key} of topic {altered.Name} is now {Value(altered, key)}");
        }

        return ExitCode.Ok;
    }

    private static JsonNode? Find(JsonObject settings, string key) =>
        settings.TryGetPropertyValue(key, out JsonNode? value)
            ? value
            : throw CommandFailure.Usage(
                $"'{key}' is not a topic setting",
                $"valid keys: {string.Join(", ", settings.Select(static setting => setting.Key))}"
            );

    private static string TextOf(JsonNode? value) => value?.ToString() ?? "-";
}
