using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Import;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Testing;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Cli.Tests.Migration;

public sealed class KafkaImportTests(TwoBrokers brokers) : IClassFixture<TwoBrokers>
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Settings_are_copied_without_changing_or_rejecting_messages()
    {
        string topic = await brokers.CreateAsync(
            "cleanup.policy=delete,compact",
            "message.timestamp.type=LogAppendTime",
            "max.message.bytes=1000",
            "segment.ms=77000",
            "compression.type=lz4"
        );
        await brokers.ProduceAsync(topic, null, string.Empty, new string('x', 5000));

        JsonNode result = await brokers.ImportAsync(topic, "--compression", "none");

        TopicConfiguration original = (await brokers.There.Admin.DescribeTopicAsync(topic)).Configuration;
        Assert.Equal(original with { KafkaHints = "compression.type=lz4" }, await brokers.SettingsAsync(topic));
        Assert.Equal(await ContentAsync(brokers.There, topic), await ContentAsync(brokers.Here, topic));
        Assert.Contains("not copied: follower.replication.throttled.replicas", $"{result["notes"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_comparison_finds_foreign_and_missing_messages_and_a_deleted_copy_starts_over()
    {
        string topic = await brokers.CreateAsync();
        await brokers.ImportAsync(topic);

        await brokers.Target.RunAsync("produce", topic, "-m", "foreign");
        await brokers.AssertFailsAsync(topic, 4, "1 messages are not from Kafka");
        await brokers.ImportAsync(topic, "--allow-other-messages");
        await brokers.Here.Admin.DeleteMessagesAsync(topic, 0, 1);
        await brokers.AssertFailsAsync(topic, 4, "1 messages are missing");
        await brokers.Here.Admin.DeleteTopicAsync(topic);
        Assert.Equal(3, (int)(await brokers.ImportAsync(topic))["copied"]!);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_keeps_its_id_and_metadata_and_its_progress_in_the_target()
    {
        string topic = await brokers.CreateAsync();
        await CommitAsync(brokers.There, 1, "état");
        JsonNode plan = (await brokers.ImportAsync(topic, "--dry-run"))[0]!;
        Assert.Equal(
            (3, 2, "604800000"),
            ((int)plan["messages"]!, (int)plan["groups"]![0]!["lag"]!, $"{plan["settings"]!["retentionMs"]}")
        );

        await brokers.ImportAsync(topic);
        Assert.Equal((1, "état"), await CommittedAsync());
        await CommitAsync(brokers.There, 0, "reset");
        await brokers.ImportAsync(topic);
        Assert.Equal((0, "reset"), await CommittedAsync());

        await CommitAsync(brokers.Here, 2, "later");
        await brokers.ImportAsync(topic);
        Assert.Equal((2, "later"), await CommittedAsync());

        Task CommitAsync(GoQueueClient cluster, long offset, string metadata) =>
            cluster.Groups.CommitAsync(
                new V1.GroupsCommitRequest
                {
                    Group = "team~20a",
                    KafkaSemantics = true,
                    Offsets =
                    {
                        new V1.CommittedOffset
                        {
                            Topic = topic,
                            Offset = offset,
                            Metadata = metadata,
                        },
                    },
                }
            );

        async Task<(long, string)> CommittedAsync()
        {
            using KafkaSource target = new(brokers.Target.Kafka, new Dictionary<string, string>(), static _ => { });
            SourceCommit commit = Assert.Single(await target.CommitsAsync(["team a"], [new SourceTopic(topic, 1, 1)]));
            return (commit.Offset, commit.Metadata);
        }
    }

    [Theory]
    [InlineData("consistent_random", TopicPartitioner.Crc32)]
    [InlineData("murmur2_random", TopicPartitioner.Murmur2)]
    [InlineData("fnv1a_random", null)]
    [Trait("Speed", "Slow")]
    public async Task Keys_stay_in_their_partitions_or_the_import_warns(string partitioner, TopicPartitioner? detected)
    {
        string topic = brokers.Source.NewTopicName();
        await brokers.Kafka.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = 6 }]);
        Dictionary<string, string> config = new() { ["bootstrap.servers"] = brokers.Source.Kafka, ["partitioner"] = partitioner };
        using Confluent.Kafka.IProducer<string, string> producer = new Confluent.Kafka.ProducerBuilder<string, string>(config).Build();
        Confluent.Kafka.DeliveryResult<string, string>[] sent = await Task.WhenAll(
            Enumerable.Range(0, 60).Select(i => producer.ProduceAsync(topic, new() { Key = $"customer-{i}", Value = "old" }))
        );

        JsonNode result = await brokers.ImportAsync(topic);

        Assert.Equal(detected is null, $"{result["notes"]}".Contains("fit neither", StringComparison.Ordinal));
        GoQueue.Client.TopicDescription copy = await brokers.Here.Admin.DescribeTopicAsync(topic);
        Assert.Equal(detected ?? TopicPartitioner.Murmur2, copy.Configuration.Partitioner);
        Assert.Equal(
            detected is not null,
            sent.All(one => copy.PartitionOf(System.Text.Encoding.UTF8.GetBytes(one.Key)).Index == one.Partition.Value)
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_empty_topic_gets_a_warning_about_its_partitioner()
    {
        string topic = brokers.Source.NewTopicName();
        await brokers.Kafka.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = 2 }]);

        Assert.Contains("--partitioner crc32", $"{(await brokers.ImportAsync(topic))["notes"]}", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_dry_run_reports_a_name_that_differs_only_in_case()
    {
        string topic = await brokers.CreateAsync();
        await brokers.Here.Admin.CreateTopicAsync(topic.ToUpperInvariant());

        CommandOutcome outcome = await brokers.Target.RunAsync("import", "kafka", brokers.Source.Kafka, "--topics", topic, "--dry-run");

        Assert.Equal(1, outcome.Code);
        Assert.Contains("only in case", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Groups_that_differ_only_in_case_keep_their_own_offsets()
    {
        string topic = await brokers.CreateAsync();
        string[] groups = ["Billing", "billing"];
        foreach (string group in groups)
        {
            Confluent.Kafka.TopicPartitionOffset offset = new(topic, 0, Array.IndexOf(groups, group) + 1);
            await brokers.Kafka.AlterConsumerGroupOffsetsAsync([new(group, [offset])]);
        }

        await brokers.ImportAsync(topic);

        using KafkaSource target = new(brokers.Target.Kafka, new Dictionary<string, string>(), static _ => { });
        IEnumerable<SourceCommit> commits = await target.CommitsAsync(groups, [new SourceTopic(topic, 1, 1)]);
        Assert.Equal(["Billing 1", "billing 2"], commits.Select(static one => $"{one.Group} {one.Offset}").Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("--retention", "1h")]
    [InlineData("--retention-bytes", "1GiB")]
    [InlineData("--cleanup-policy", "compact")]
    [Trait("Speed", "Slow")]
    public async Task An_existing_topic_that_keeps_less_needs_consent(string option, string value)
    {
        string topic = await brokers.CreateAsync();
        await brokers.Target.RunAsync("topic", "create", topic, "--partitions", "1", option, value);
        TopicConfiguration before = await brokers.SettingsAsync(topic);

        await brokers.AssertFailsAsync(topic, 1, "would delete messages that Kafka keeps");
        await brokers.ImportAsync(topic, "--keep-target-settings");
        Assert.Equal(before, await brokers.SettingsAsync(topic));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Unreadable_configs_and_missing_topics_fail_the_import()
    {
        string topic = await brokers.CreateAsync("cleanup.policy=compact");
        await brokers.Kafka.CreateAclsAsync([
            new AclBinding
            {
                Pattern = new()
                {
                    Type = ResourceType.Topic,
                    Name = topic,
                    ResourcePatternType = ResourcePatternType.Literal,
                },
                Entry = new()
                {
                    Principal = "User:ANONYMOUS",
                    Host = "*",
                    Operation = AclOperation.DescribeConfigs,
                    PermissionType = AclPermissionType.Deny,
                },
            },
        ]);

        await brokers.AssertFailsAsync(topic, 1, "grant DescribeConfigs");
        await brokers.AssertFailsAsync($"{topic},absent", 1, "topic absent does not exist");
    }

    [Theory]
    [InlineData("gzip", false)]
    [InlineData("none", true)]
    [Trait("Speed", "Slow")]
    public async Task The_size_limit_is_raised_only_if_the_copy_exceeds_it(string codec, bool isRaised)
    {
        string topic = await brokers.CreateAsync("retention.bytes=1048576");
        await brokers.ProduceAsync(topic, Enumerable.Repeat(RandomNumberGenerator.GetHexString(1000), 3000));

        await brokers.ImportAsync(topic, codec == "gzip" ? [] : ["--compression", codec]);

        Assert.InRange(
            (await brokers.SettingsAsync(topic)).RetentionBytes!.Value,
            isRaised ? 3_000_000 : 1 << 20,
            isRaised ? 4_000_000 : 1 << 20
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Messages_and_topics_that_the_source_deletes_fail_the_import()
    {
        string topic = await brokers.CreateAsync();
        await brokers.ImportAsync(topic);
        await brokers.ProduceAsync(topic, "3", "4");
        await brokers.There.Admin.DeleteMessagesAsync(topic, 0, 4);

        await brokers.AssertFailsAsync(topic, 1, "Kafka deleted the offsets 3 to 3");
        Assert.Equal(1, (int)(await brokers.ImportAsync(topic, "--skip-deleted"))["copied"]!);
        await brokers.There.Admin.EraseTopicAsync(topic);
        await brokers.There.Admin.CreateTopicAsync(topic, 1);
        await brokers.AssertFailsAsync(topic, 1, "deleted and re-created");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_open_transaction_in_the_source_fails_the_comparison_and_an_aborted_one_is_omitted()
    {
        string topic = await brokers.CreateAsync();
        await using GoQueueTransaction open = await brokers.There.Transactions.BeginAsync(topic);
        await open.PublishAsync(topic, [ProducerMessage.OfText(null, "aborted")]);

        await brokers.AssertFailsAsync(topic, 4, "offsets are not copied");
        await open.AbortAsync();
        await Eventually.TrueAsync(
            async () => (await brokers.There.Admin.GetOffsetsAsync(topic, 0)).LastStable > 3,
            "the abort is visible"
        );
        Assert.Equal(0, (int)(await brokers.ImportAsync(topic))["copied"]!);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_killed_import_of_an_older_release_resumes_without_aborted_copies()
    {
        string topic = await brokers.CreateAsync("retention.ms=-1");
        ProducerMessage[] copies =
        [
            .. (await TwoBrokers.ReadAsync(brokers.There, topic)).Select(static one =>
                ProducerMessage.OfBytes(one.Key, one.Value) with
                {
                    Timestamp = one.Timestamp,
                    Headers = one.Headers.ToArray(),
                }
            ),
        ];
        await brokers.Here.Admin.CreateTopicAsync(topic, 1);
        await brokers.Here.Admin.CreateTopicIfNotExistsAsync(CopyJournal.Topic, 1);
        await using GoQueueProducer producer = brokers.Here.CreateProducer();
        await producer.SendAsync(topic, copies[0]);
        await producer.SendAsync(
            CopyJournal.Topic,
            ProducerMessage.OfText(null, $$"""{"source":"old","topic":"{{topic}}","partition":0,"next":1,"runs":[[0,0,1]]}""")
        );
        await using GoQueueTransaction killed = await brokers.Here.Transactions.BeginAsync("kafka-import/old");
        await killed.PublishAsync(topic, [copies[1]]);

        await brokers.ImportAsync(topic);

        Assert.Equal(await ContentAsync(brokers.There, topic), await ContentAsync(brokers.Here, topic));
        Assert.Equal(Timeout.InfiniteTimeSpan, (await brokers.SettingsAsync(topic)).Retention);
    }

    [UnixFact("a shell")]
    [Trait("Speed", "Slow")]
    public async Task A_closed_pipe_keeps_the_exit_code()
    {
        string topic = await brokers.CreateAsync();
        await brokers.ImportAsync(topic);
        await brokers.Target.RunAsync("produce", topic, "-m", "foreign");

        CommandOutcome outcome = await Shell.RunAsync(
            $"goqueue --server {brokers.Target.Grpc} {string.Join(' ', brokers.Arguments(topic))} | true; echo ${{PIPESTATUS[0]}}"
        );

        Assert.Equal("4\n", outcome.Text);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_tombstone_that_expired_between_two_runs_fails_the_comparison()
    {
        string topic = await brokers.CreateAsync(
            "cleanup.policy=compact",
            "segment.ms=100",
            "delete.retention.ms=1",
            "max.compaction.lag.ms=100"
        );
        await brokers.ImportAsync(topic);
        await brokers.ProduceAsync(topic, [null]);
        await Eventually.TrueAsync(
            async () =>
            {
                await brokers.Source.RunAsync("produce", topic, "--key", "other", "-m", "next");
                return (await TwoBrokers.ReadAsync(brokers.There, topic)).TrueForAll(static one => one.KeyText != "k");
            },
            "compaction removes the tombstone"
        );

        await brokers.AssertFailsAsync(topic, 4, "1 keys are deleted only in Kafka");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task A_group_that_consumes_another_topic_here_needs_offsets_from_an_earlier_run(bool wasImported)
    {
        string group = $"busy-{wasImported}";
        string topic = await brokers.CreateAsync();
        await brokers.There.Groups.CommitAsync(
            new V1.GroupsCommitRequest
            {
                Group = group,
                KafkaSemantics = true,
                Offsets =
                {
                    new V1.CommittedOffset { Topic = topic, Offset = 1 },
                },
            }
        );
        await (wasImported ? brokers.ImportAsync(topic) : Task.CompletedTask);
        using GoQueueProcess member = brokers.Target.Start(
            "consume",
            await brokers.Target.CreateTopicAsync(),
            "--group",
            group,
            "--exclusive"
        );
        await Eventually.TrueAsync(
            async () =>
                (await brokers.Target.RunAsync("group", "describe", group)).Code == 0
                && (await brokers.Here.Groups.DescribeAsync(group)).Members.Count > 0,
            "the member has joined"
        );

        await (wasImported ? brokers.ImportAsync(topic) : brokers.AssertFailsAsync(topic, 4, "stop its members"));
    }

    [UnixFact("SIGTERM")]
    [Trait("Speed", "Slow")]
    public async Task Follow_copies_new_partitions_and_topics_and_compares_after_a_signal()
    {
        string topic = await brokers.CreateAsync();
        using GoQueueProcess import = brokers.Target.Start(brokers.Arguments(topic + "*", "--follow", "--rate", "1MiB"));
        await Eventually.TrueAsync(() => import.ErrorSoFar.Contains("lag 3", StringComparison.Ordinal), "the import reports its lag");
        await Eventually.TrueAsync(async () => await brokers.Here.Admin.CountMessagesAsync(topic, 0) == 3, "the first messages are copied");
        await brokers.There.Admin.AddPartitionsAsync(topic, 2);
        await brokers.There.Admin.CreateTopicAsync(topic + "-retry", 1);
        await brokers.Source.RunAsync("produce", topic, "--partition", "1", "-m", "new");
        await brokers.ProduceAsync(topic + "-retry", "a", "b");

        import.Signal("TERM");
        CommandOutcome outcome = await import.EndAsync();

        Assert.True(outcome.Code == 0, outcome.Error);
        Assert.Equal([3, 1, 2], JsonNode.Parse(outcome.Text)!["comparison"]!.AsArray().Select(static one => (int)one!["targetMessages"]!));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_copy_takes_about_as_much_space_as_its_original()
    {
        string topic = await brokers.CreateAsync();
        await brokers.ProduceAsync(topic, Enumerable.Range(0, 500).Select(static _ => RandomNumberGenerator.GetHexString(2000)));

        await brokers.ImportAsync(topic);

        long original = (await brokers.There.Monitoring.ListPartitionStatsAsync(topic)).Partitions[0].SizeBytes;
        Assert.InRange((await brokers.Here.Monitoring.ListPartitionStatsAsync(topic)).Partitions[0].SizeBytes, 1, original * 1.2);
    }

    private static async Task<IEnumerable<(string?, DateTimeOffset, string)>> ContentAsync(GoQueueClient cluster, string topic) =>
        (await TwoBrokers.ReadAsync(cluster, topic)).Select(static one =>
            (
                one.ValueText,
                one.Timestamp,
                string.Concat(one.Headers.Select(static header => (header.Key, header.Value.Length, header.ValueIsNull)))
            )
        );
}
