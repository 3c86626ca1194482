using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

[Collection(nameof(SharedBroker))]
public sealed class JobCommandTests(RunningBroker broker)
{
    [Fact]
    public async Task Jobs_are_counted_listed_cancelled_and_dead_lettered()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");

        await broker.RunAsync("produce", topic, "--max-attempts", "7", "-m", "first", "-m", "second", "-m", "third");
        await broker.RunAsync("group", "create", topic, topic, "--rate", "600/m", "--burst", "10");

        Assert.Contains("second", (await broker.RunAsync("job", "list", topic, "--state", "waiting")).Text, StringComparison.Ordinal);
        Assert.Equal(7, (await JsonAsync("job", "get", topic, topic, "0/1")).GetProperty("maxAttempts").GetInt32());
        Assert.Equal(3, await ChangedAsync("cancel", "--state", "waiting", "--dry-run"));
        Assert.Equal(1, await ChangedAsync("cancel", "0/0"));
        Assert.Equal(1, await ChangedAsync("dead-letter", "0/0", "0/1", "--reason", "no such address"));
        Assert.Equal(0, await ChangedAsync("retry", "0/2"));

        JsonElement counts = (await JsonAsync("job", "counts", topic)).GetProperty("counts");
        Assert.Equal((1, 1), (counts.GetProperty("waiting").GetInt32(), counts.GetProperty("dead").GetInt32()));
        Assert.Contains("no such address", (await broker.RunAsync("job", "list", topic, "--state", "dead")).Text, StringComparison.Ordinal);
        Assert.NotEqual(0, (await broker.RunAsync("job", "cancel", topic, topic, "0/99")).Code);
        Assert.NotEqual(0, (await broker.RunAsync("job", "cancel", topic, topic)).Code);

        async Task<int> ChangedAsync(string action, params string[] arguments) =>
            (await JsonAsync(["job", action, topic, topic, .. arguments])).GetProperty("changed").GetInt32();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_paused_schedule_runs_on_request()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("schedule", "create", topic, "report", "--cron", "0 9 29 2 *", "-m", "build it");

        Assert.True((await JsonAsync("schedule", "pause", topic, "report")).GetProperty("paused").GetBoolean());
        Assert.Equal(JsonValueKind.String, (await JsonAsync("schedule", "run", topic, "report")).GetProperty("lastRun").ValueKind);
        Assert.Contains(
            "build it",
            (await broker.RunAsync("consume", topic, "--group", topic, "--max", "1")).Text,
            StringComparison.Ordinal
        );
        Assert.False((await JsonAsync("schedule", "resume", topic, "report")).GetProperty("paused").GetBoolean());
    }

    [Fact]
    public async Task A_job_is_followed_by_its_id_to_its_result()
    {
        string queue = await CreateQueueAsync();
        string id = (await JsonAsync("produce", queue, "-m", "album")).GetProperty("messageId").GetString()!;
        Assert.Equal(4, (await broker.RunAsync("job", "get", queue, queue, "--id", id, "--wait", "10ms")).Code);
        Assert.Contains("0 retrying jobs", (await broker.RunAsync("job", "list", queue)).Error, StringComparison.Ordinal);

        Task<CommandOutcome> waiting = broker.RunAsync("job", "get", queue, queue, "--id", id, "--wait", "1m");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueGroupConsumer worker = client.CreateGroupConsumer(new() { Group = queue, Topics = [queue] });
        await using IAsyncEnumerator<GroupMessage> messages = worker.ReadAsync().GetAsyncEnumerator();
        await messages.MoveNextAsync();
        messages.Current.Nack(TimeSpan.Zero, "Boom\r\n\tat Export\u001b[2J");
        await messages.MoveNextAsync();
        messages.Current.SetResult("album.zip");
        await messages.Current.AckAsync();

        CommandOutcome finished = await waiting;
        Assert.Equal(0, finished.Code);
        Assert.Matches("result +\"album.zip\"\nerror +Boom\n +at Export\uFFFD", finished.Text);
        Assert.Contains("album.zip", (await broker.RunAsync("job", "list", queue, "--state", "finished")).Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Copies_keep_every_run_of_a_unique_id()
    {
        string queue = await CreateQueueAsync();
        string[] produce = ["produce", queue, "-m", "run", "--unique", "--message-id", "sync"];
        string[] withToken = [.. produce, "--unique-token", "first"];
        Assert.Equal(2, (await broker.RunAsync(produce[..^2])).Code);
        await broker.RunAsync(withToken);
        Assert.Equal(1, (await JsonAsync(produce)).GetProperty("duplicates").GetInt32());
        await broker.RunAsync("job", "cancel", queue, queue, "--id", "sync");
        Assert.Equal(1, (await broker.RunAsync("job", "get", queue, queue, "--id", "sync", "--wait", "1m")).Code);
        Assert.Contains("sync", (await broker.RunAsync("job", "list", queue, "--state", "cancelled")).Text, StringComparison.Ordinal);
        Assert.Equal(1, (await JsonAsync(withToken)).GetProperty("duplicates").GetInt32());
        await broker.RunAsync(produce);
        string plain = await broker.CreateTopicAsync("--deduplication-window", "0");
        using TempFolder folder = new();

        await broker.RunAsync("snapshot", "create", folder.Path, "--topic", queue);
        await broker.RunAsync("snapshot", "restore", folder.Path, "--prefix", "copy-");
        await broker.RunWithInputAsync((await broker.RunAsync("consume", queue, "-o", "json")).Output, "produce", plain, "--input", "json");

        Assert.Equal("run\nrun\n", (await broker.RunAsync("consume", "copy-" + queue)).Text);
        Assert.Equal("run\nrun\n", (await broker.RunAsync("consume", plain)).Text);
        JsonElement settings = (await JsonAsync("topic", "describe", "copy-" + queue)).GetProperty("settings");
        Assert.Equal(3_600_000, settings.GetProperty("jobHistoryMs").GetInt64());
    }

    [Fact]
    public async Task A_run_id_selects_one_run_and_a_dead_job_shows_its_dead_letter()
    {
        string queue = await CreateQueueAsync();
        string[] produce = ["produce", queue, "-m", "run", "--unique", "--message-id", "sync"];
        string[] job = [queue, queue, "--id", "sync"];
        await broker.RunAsync(produce);
        string run = (await JsonAsync(["job", "get", .. job])).GetProperty("runId").GetString()!;
        await broker.RunAsync(["job", "dead-letter", .. job, "--run-id", run.ToUpperInvariant()]);
        await broker.RunAsync(produce);

        Assert.Equal(0, (await JsonAsync(["job", "cancel", .. job, "--run-id", run])).GetProperty("changed").GetInt32());
        Assert.Matches(
            $"run id +{run}\ndead letter +{queue}.dlq 0/0",
            (await broker.RunAsync(["job", "get", .. job, "--run-id", run])).Text
        );
        Assert.Equal("waiting", (await JsonAsync(["job", "get", .. job])).GetProperty("state").GetString());
        Assert.NotEqual(0, (await broker.RunAsync(["job", "cancel", .. job, "--run-id", "7"])).Code);
    }

    [Fact]
    public async Task A_unique_schedule_has_one_pending_run_and_shows_its_outcome()
    {
        string queue = await CreateQueueAsync();
        await broker.RunAsync("schedule", "create", queue, "report", "--every", "1d", "-m", "build it", "--unique");

        Assert.Equal(0, (await broker.RunAsync("schedule", "run", queue, "report")).Code);
        Assert.Equal(1, (await broker.RunAsync("schedule", "run", queue, "report")).Code);
        await WaitForWaitingJobsAsync(queue, 1);
        await broker.RunAsync("job", "cancel", queue, queue, "--state", "waiting");

        Assert.Contains("cancelled", (await broker.RunAsync("schedule", "list", queue)).Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_replaced_run_names_its_successor_and_a_wait_follows_it()
    {
        string queue = await CreateQueueAsync();
        string[] produce = ["produce", queue, "--replace", "--message-id", "sync", "-m"];
        string[] get = ["job", "get", queue, queue, "--id", "sync"];
        Assert.Equal(2, (await broker.RunAsync("produce", queue, "--replace", "-m", "x")).Code);
        Assert.Equal(2, (await broker.RunAsync([.. produce, "x", "--delay", "1h", "--schedule-key", "k"])).Code);
        await broker.RunAsync([.. produce, "old"]);
        JsonElement first = await JsonAsync(get);
        (string old, string position) = (first.GetProperty("runId").GetString()!, $"0/{first.GetProperty("offset")}");
        await broker.RunAsync([.. produce, "new"]);
        string next = (await JsonAsync(get)).GetProperty("runId").GetString()!;

        Assert.Matches($"replaced by +{next}", (await broker.RunAsync([.. get, "--run-id", old])).Text);
        Assert.Contains(next, (await broker.RunAsync("job", "list", queue, "--state", "cancelled")).Text, StringComparison.Ordinal);
        CommandOutcome copied = await broker.RunAsync("consume", queue, "-o", "json");
        Assert.Equal("new\n", (await broker.RunAsync("consume", queue, "--group", queue, "--max", "1")).Text);
        Assert.Equal(next, (await JsonAsync("job", "get", queue, queue, position, "--wait", "1m")).GetProperty("runId").GetString());

        string plain = await broker.CreateTopicAsync("--deduplication-window", "0");
        Assert.Equal(0, (await broker.RunWithInputAsync(copied.Output, "produce", plain, "--input", "json")).Code);
        Assert.DoesNotContain("goqueue-replace", (await broker.RunAsync("consume", plain, "-o", "json")).Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_job_gets_an_id_and_another_group_gets_a_warning()
    {
        string queue = await CreateQueueAsync();
        await broker.RunAsync("produce", queue, "-m", "a", "-m", "b");
        await broker.RunAsync("produce", queue, "-m", "c", "-m", "d", "--delay", "1h");
        await broker.RunAsync("produce", queue, "-m", "e", "--delay", "1h", "--schedule-key", "k");
        await broker.RunAsync("schedule", "create", queue, "report", "--every", "1d", "-m", "f", "--message-id", "daily");
        await broker.RunAsync("schedule", "run", queue, "report");
        await WaitForWaitingJobsAsync(queue, 3);

        string[] ids = [.. await IdsAsync("waiting"), .. await IdsAsync("delayed")];

        Assert.Equal(6, ids.Distinct().Count());
        Assert.Single(ids, static id => id == "daily");
        Assert.Contains(
            "warning: ",
            (await broker.RunAsync("consume", queue, "--group", $"other-{queue}", "--max", "1")).Error,
            StringComparison.Ordinal
        );

        async Task<IEnumerable<string>> IdsAsync(string state) =>
            (await JsonAsync("job", "list", queue, "--state", state))
                .GetProperty("jobs")
                .EnumerateArray()
                .Select(static job => job.GetProperty("message").GetProperty("messageId").GetString()!);
    }

    /// <summary>A manual run of a schedule is a delayed message that is due, so it enters the queue after the command has returned.</summary>
    private Task WaitForWaitingJobsAsync(string queue, int count) =>
        Eventually.TrueAsync(
            async () => (await JsonAsync("job", "list", queue, "--state", "waiting")).GetProperty("jobs").GetArrayLength() == count,
            $"{count} jobs are waiting"
        );

    private async Task<string> CreateQueueAsync() =>
        (await JsonAsync("job", "create-queue", $"jobs-{Guid.NewGuid():N}", "-p", "1", "--history", "1h"))
            .GetProperty("topic")
            .GetString()!;

    private async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse((await broker.RunAsync([.. arguments, "-o", "json"])).Output);
}
