using System.Text.Json;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>The requests and configs that the Java admin client and Flink depend on.</summary>
public sealed class JavaToolTests : IAsyncLifetime
{
    private const int OneHour = 3_600_000;

    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0", "transactions.max-timeout=1h"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 3);
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    [Fact]
    public async Task Partitions_are_described_in_pages()
    {
        await node.CreateTopicAsync("payments", partitions: 2);
        DescribeTopicPartitionsRequest.Cursor? cursor = null;
        List<string> pages = [];
        do
        {
            DescribeTopicPartitionsResponse page = await client.AskAsync<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(
                ApiKey.DescribeTopicPartitions,
                0,
                new()
                {
                    Topics = [new() { Name = "payments" }, new() { Name = "orders" }, new() { Name = "missing" }],
                    MaxPartitions = 2,
                    From = cursor,
                }
            );
            pages.Add(
                string.Join(
                    ' ',
                    page.Topics.Select(static topic => $"{topic.Name}:{string.Concat(topic.Partitions.Select(static one => one.Index))}")
                )
            );
            cursor = page.Next is { } next ? new() { Name = next.Name, Index = next.Index } : null;
        } while (cursor is not null);

        Assert.Equal(["missing: orders:01", "orders:2 payments:0", "payments:1"], pages);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_quorum_and_the_config_resources_are_listed()
    {
        DescribeQuorumResponse quorum = await client.AskAsync<DescribeQuorumRequest, DescribeQuorumResponse>(
            ApiKey.DescribeQuorum,
            2,
            new() { Topics = [new() { Name = "__cluster_metadata", Partitions = [new()] }] }
        );
        DescribeQuorumResponse.Partition log = quorum.Topics[0].Partitions[0];
        Assert.Equal((KafkaError.None, 1, 1), (log.Error, log.Leader, Assert.Single(log.Voters).Number));
        Assert.True(log.HighWatermark > 0 && log.Voters[0].LogEnd >= log.HighWatermark);

        ListConfigResourcesResponse listed = await client.AskAsync<ListConfigResourcesRequest, ListConfigResourcesResponse>(
            ApiKey.ListConfigResources,
            1,
            new() { Kinds = [2, 4] }
        );
        Assert.Equal(["2 orders", "4 1"], listed.Resources.Select(static one => $"{one.Kind} {one.Name}"));
        Assert.Equal($"PLAINTEXT://{node.Host.Addresses.Kafka}", (await DescribeAsync(4, "1", "advertised.listeners")).Value);
        Assert.Equal($"{OneHour}", (await DescribeAsync(4, "1", "transaction.max.timeout.ms")).Value);
    }

    [Theory]
    [InlineData(2, "orders", "retention.ms", "604800000", 1)]
    [InlineData(2, "orders", "compression.type", "producer", 1)]
    [InlineData(32, "billing", "consumer.session.timeout.ms", "45000", 8)]
    [Trait("Speed", "Slow")]
    public async Task A_config_that_is_set_to_its_default_is_described_as_set(
        byte kind,
        string resource,
        string name,
        string value,
        byte source
    )
    {
        foreach (
            (byte operation, byte expected) in new[] { (ConfigChange.Set, source), (ConfigChange.Unset, DescribeConfigsRequest.Unset) }
        )
        {
            await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                ApiKey.IncrementalAlterConfigs,
                1,
                new()
                {
                    Resources =
                    [
                        new()
                        {
                            Kind = kind,
                            Name = resource,
                            Configs =
                            [
                                new()
                                {
                                    Name = name,
                                    Value = value,
                                    Operation = operation,
                                },
                            ],
                        },
                    ],
                }
            );
            DescribeConfigsResponse.Config config = await DescribeAsync(kind, resource, name);
            Assert.Equal((value, expected), (config.Value, config.Source));
        }
    }

    [Theory]
    [InlineData("plain-1")]
    [InlineData("Sink: Köln → 100% ")]
    [InlineData(" leading")]
    [InlineData("goqueue.dead-letters/x")]
    [Trait("Speed", "Slow")]
    public async Task Any_transactional_id_is_accepted_and_listed(string id)
    {
        Assert.Equal(KafkaError.InvalidTransactionTimeout, (await InitAsync(id, OneHour + 1)).Error);
        InitProducerIdResponse first = await InitAsync(id, OneHour);
        Assert.Equal((KafkaError.None, first.Producer), (first.Error, (await InitAsync(id, OneHour)).Producer));
        Assert.Equal(id, Assert.Single((await ListAsync(".*")).Transactions).TransactionalId);
        Assert.Empty((await ListAsync("other.*")).Transactions);
        Assert.Equal(KafkaError.InvalidRegularExpression, (await ListAsync("(")).Error);
    }

    [Theory]
    [InlineData("team/app")]
    [InlineData("team%2Fapp")]
    [Trait("Speed", "Slow")]
    public async Task A_transactional_id_with_a_slash_is_described_over_REST(string id)
    {
        await InitAsync(id, OneHour);

        JsonElement described = (await node.SendAsync("GET", $"/v1/transactions/{Uri.EscapeDataString(id)}")).Json;
        Assert.Equal(id, described.GetProperty("transactionalId").GetString());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Long_transactional_ids_with_the_same_beginning_do_not_fence_each_other()
    {
        string prefix = new('x', 30_000);
        (InitProducerIdResponse one, InitProducerIdResponse other) = (
            await InitAsync(prefix + "1", 1000),
            await InitAsync(prefix + "2", 1000)
        );
        Assert.Equal((KafkaError.None, KafkaError.None), (one.Error, other.Error));
        Assert.NotEqual(one.Producer, other.Producer);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_administrator_aborts_a_hanging_transaction_but_cannot_commit_it()
    {
        JsonElement begun = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"hanging"}""")).Json;
        string identity = begun.GetRawText().Trim('{', '}');
        await node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{identity}},"topic":"orders","partition":0,"value":"a"}""");
        short epoch = begun.GetProperty("epoch").GetInt16();

        Assert.Equal(KafkaError.InvalidRequest, await WriteAsync(epoch, isCommit: true));
        Assert.Equal(KafkaError.InvalidProducerEpoch, await WriteAsync((short)(epoch + 5), isCommit: false));
        Assert.Equal("Ongoing", Assert.Single((await ListAsync(null)).Transactions).State);
        Assert.Equal(KafkaError.None, await WriteAsync(epoch, isCommit: false));
        Assert.Equal(KafkaError.None, await WriteAsync(epoch, isCommit: false));
        Assert.EndsWith("Abort", Assert.Single((await ListAsync(null)).Transactions).State, StringComparison.Ordinal);

        async Task<KafkaError> WriteAsync(short ofEpoch, bool isCommit) => (
                await client.AskAsync<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
                    ApiKey.WriteTxnMarkers,
                    1,
                    new()
                    {
                        Markers =
                        [
                            new()
                            {
                                Producer = begun.GetProperty("producerId").GetInt64(),
                                Epoch = ofEpoch,
                                IsCommit = isCommit,
                                Topics = [new() { Name = "orders", Partitions = [0] }],
                            },
                        ],
                    }
                )
            ).Markers[0].Topics[0].Partitions[0].Error;
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_reassignment_keeps_the_replication_factor_on_request()
    {
        AlterPartitionReassignmentsResponse response = await client.AskAsync<
            AlterPartitionReassignmentsRequest,
            AlterPartitionReassignmentsResponse
        >(
            ApiKey.AlterPartitionReassignments,
            1,
            new() { MayChangeFactor = false, Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [1, 2] }] }] }
        );
        Assert.Equal(KafkaError.InvalidReplicationFactor, response.Topics[0].Partitions[0].Error);
    }

    private Task<InitProducerIdResponse> InitAsync(string id, int timeoutMillis) =>
        client.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(
            ApiKey.InitProducerId,
            4,
            new() { TransactionalId = id, TimeoutMillis = timeoutMillis }
        );

    private Task<ListTransactionsResponse> ListAsync(string? pattern) =>
        client.AskAsync<ListTransactionsRequest, ListTransactionsResponse>(ApiKey.ListTransactions, 2, new() { Pattern = pattern });

    private async Task<DescribeConfigsResponse.Config> DescribeAsync(byte kind, string resource, string name) => (
            await client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                ApiKey.DescribeConfigs,
                4,
                new()
                {
                    Resources =
                    [
                        new()
                        {
                            Kind = kind,
                            Name = resource,
                            Keys = [name],
                        },
                    ],
                }
            )
        ).Resources[0].Configs[0];
}
