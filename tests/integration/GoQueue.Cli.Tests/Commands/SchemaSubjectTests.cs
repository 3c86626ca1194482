using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>The topic setting schemaSubject on a real broker: publish paths, Kafka configs, dead letters and backups.</summary>
[Trait("Speed", "Slow")]
public sealed class SchemaSubjectTests(RunningBroker broker) : IClassFixture<RunningBroker>, IDisposable
{
    private const string Rejection = "is not registered under the subject";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("goqueue-subjects-");
    private readonly HttpClient http = new() { BaseAddress = new Uri($"http://{broker.Http}") };
    private readonly IAdminClient kafka = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Kafka }).Build();

    public void Dispose()
    {
        folder.Delete(recursive: true);
        http.Dispose();
        kafka.Dispose();
    }

    [Theory]
    [InlineData("produce", "TOPIC")]
    [InlineData("produce", "TOPIC", "--delay", "1h")]
    [InlineData("schedule", "create", "TOPIC", "daily", "--every", "1d")]
    public async Task A_native_publish_needs_a_schema_of_the_subject(params string[] words)
    {
        (string topic, string own, string foreign) = await PrepareAsync();
        string[] command = [.. words.Select(word => word == "TOPIC" ? topic : word), "-m", "{}", "--header"];

        Assert.Contains(Rejection, (await broker.RunAsync([.. command, $"schema-id={foreign}"])).Error, StringComparison.Ordinal);
        await RunAsync([.. command, $"schema-id={own}"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("transactional")]
    public async Task A_kafka_publish_needs_a_schema_of_the_subject(string? transactionalId)
    {
        (string topic, string own, string foreign) = await PrepareAsync();
        ProducerConfig config = new() { BootstrapServers = broker.Kafka, TransactionalId = transactionalId };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).Build();
        if (transactionalId is not null)
        {
            producer.InitTransactions(TimeSpan.FromMinutes(1));
            producer.BeginTransaction();
        }

        await ProduceAsync(own);
        Assert.Equal(ErrorCode.InvalidRecord, (await Assert.ThrowsAnyAsync<KafkaException>(() => ProduceAsync(foreign))).Error.Code);

        Task ProduceAsync(string id) =>
            producer.ProduceAsync(topic, new() { Value = "{}", Headers = [new Header("schema-id", Encoding.ASCII.GetBytes(id))] });
    }

    [Theory]
    [InlineData("confluent.value.schema.validation=true confluent.key.schema.validation=false", "enforce topic-name")]
    [InlineData("redpanda.value.subject.name.strategy=RecordNameStrategy redpanda.value.schema.id.validation=true", "enforce record-name")]
    [InlineData("confluent.value.schema.validation=true confluent.value.subject.name.strategy=subject:Shared", "enforce subject:Shared")]
    public async Task Confluent_and_redpanda_configs_map_to_the_settings(string configs, string expected) =>
        Assert.Equal(expected, await SettingsAsync(await CreateThroughKafkaAsync(configs)));

    [Theory]
    [InlineData("confluent.key.schema.validation=true")]
    [InlineData("confluent.value.subject.name.strategy=com.example.CustomStrategy")]
    public async Task An_unsupported_config_is_rejected(string config)
    {
        CreateTopicsException failure = await Assert.ThrowsAsync<CreateTopicsException>(() => CreateThroughKafkaAsync(config));

        Assert.Equal(ErrorCode.InvalidConfig, failure.Results[0].Error.Code);
    }

    [Theory]
    [InlineData("off", "any")]
    [InlineData("warn", "any")]
    [InlineData("enforce", "any")]
    [InlineData("warn", "topic-record-name")]
    [InlineData("enforce", "subject:Shared")]
    public async Task A_kafka_tool_that_writes_back_all_configs_or_none_keeps_the_settings(string validation, string subject)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1", "--schema-validation", validation, "--schema-subject", subject);
        ConfigResource resource = new() { Type = ResourceType.Topic, Name = topic };
        DescribeConfigsResult described = (await kafka.DescribeConfigsAsync([resource]))[0];
        List<ConfigEntry> all = [.. described.Entries.Values.Select(static one => new ConfigEntry { Name = one.Name, Value = one.Value })];

        await kafka.AlterConfigsAsync(new() { [resource] = all });
        await kafka.AlterConfigsAsync(new() { [resource] = [] });

        Assert.Equal($"{validation} {subject}", await SettingsAsync(topic));
    }

    [Fact]
    public async Task A_dry_run_preserves_the_case_of_a_subject()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1", "--schema-subject", "subject:shared");

        string plan = await RunAsync("topic", "alter", topic, "--schema-subject", "subject:Shared", "--dry-run");

        Assert.Contains("subject:Shared", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_is_dead_lettered_without_validation_and_validated_when_it_is_redriven()
    {
        (string topic, string own, _) = await PrepareAsync();
        await RunAsync("produce", topic, "-m", "{}", "--header", $"schema-id={own}");
        JsonNode polled = await PostAsync("/v1/groups/workers/poll", new { topic, waitMs = 30_000 });
        await PostAsync("/v1/groups/workers/reject", new { receipts = new[] { polled["messages"]![0]!["receipt"]!.ToString() } });
        await Testing.Eventually.TrueAsync(
            async () => (await broker.RunAsync("consume", topic + ".dlq")).Text == "{}\n",
            "the message is dead-lettered"
        );

        await RunAsync("topic", "alter", topic, "--schema-subject", "subject:unrelated");
        Assert.Contains(Rejection, (await broker.RunAsync("dlq", "redrive", topic)).Error, StringComparison.Ordinal);

        await RunAsync("topic", "alter", topic, "--schema-subject", "topic-name");
        await RunAsync("dlq", "redrive", topic);
        Assert.Equal("{}\n{}\n", await RunAsync("consume", topic));
    }

    [Theory]
    [InlineData("")]
    [InlineData("copy-")]
    public async Task A_restore_keeps_the_settings_and_the_messages_that_predate_them(string prefix)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await RunAsync("produce", topic, "-m", "stored");
        await RunAsync("produce", topic, "-m", "delayed", "--delay", "1h");
        await RunAsync("schedule", "create", topic, "daily", "--every", "1d", "--start-at", "2099-01-01T00:00:00Z", "-m", "scheduled");
        await RunAsync("topic", "alter", topic, "--schema-validation", "enforce", "--schema-subject", "topic-name");
        await RunAsync("snapshot", "create", folder.FullName, "--topic", topic);
        await RunAsync("topic", "delete", topic);

        await RunAsync("snapshot", "restore", folder.FullName, "--prefix", prefix);

        Assert.Equal("stored\n", await RunAsync("consume", prefix + topic));
        Assert.Equal("enforce topic-name", await SettingsAsync(prefix + topic));
    }

    /// <summary>Creates a restricted topic. Both schemas accept every value, but only the first is in the topic's subject.</summary>
    private async Task<(string Topic, string OwnId, string ForeignId)> PrepareAsync()
    {
        string topic = await broker.CreateTopicAsync("--partitions=1", "--schema-validation=enforce", "--schema-subject=topic-name");
        return (topic, await RegisterAsync($"{topic}-value", "{}"), await RegisterAsync("foreign", """{"title":"Foreign"}"""));

        async Task<string> RegisterAsync(string subject, string schema) =>
            (await PostAsync($"/schemas/subjects/{subject}/versions", new { schemaType = "JSON", schema }))["id"]!.ToString();
    }

    private async Task<string> CreateThroughKafkaAsync(string configs)
    {
        string topic = broker.NewTopicName();
        Dictionary<string, string> pairs = configs
            .Split(' ')
            .Select(static pair => pair.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal);
        await kafka.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = topic,
                NumPartitions = 1,
                Configs = pairs,
            },
        ]);
        return topic;
    }

    private async Task<string> SettingsAsync(string topic)
    {
        JsonNode settings = (await http.GetFromJsonAsync<JsonObject>($"/v1/topics/{topic}"))!["settings"]!;
        return $"{settings["schemaValidation"]} {settings["schemaSubject"]}";
    }

    private async Task<JsonNode> PostAsync(string path, object body)
    {
        using HttpResponseMessage response = await http.PostAsJsonAsync(path, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private async Task<string> RunAsync(params string[] command)
    {
        CommandOutcome outcome = await broker.RunAsync(command);
        Assert.True(outcome.Code == 0, outcome.Error);
        return outcome.Text;
    }
}
