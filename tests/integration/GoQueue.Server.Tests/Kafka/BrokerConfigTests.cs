using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class BrokerConfigTests
{
    [Fact]
    public async Task A_changed_default_is_described_and_applies_to_new_topics()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.Equal(KafkaError.InvalidRequest, await AlterAsync("1", "broker.id", "2"));
        Assert.Equal(KafkaError.InvalidRequest, await AlterAsync("7", "background.threads", "2"));
        Assert.Equal(KafkaError.InvalidConfig, await AlterAsync("1", "log.segment.bytes", "-5"));
        Assert.Equal(KafkaError.None, await AlterAsync("", "log.cleanup.policy", "compact", operation: 2));
        Assert.Equal(KafkaError.None, await AlterAsync("1", "log.cleanup.policy", "delete", ConfigChange.Subtract));
        Assert.True(await DescribeAsync(4, "1", "log.cleanup.policy") is { Value: "compact", Source: 2, Places.Length: 3 });
        await client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
            ApiKey.CreateTopics,
            7,
            new()
            {
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        Partitions = 1,
                        Replicas = 1,
                    },
                ],
            }
        );
        Assert.Equal("compact", (await DescribeAsync(2, "orders", "cleanup.policy")).Value);

        await client.AskAsync<AlterConfigsRequest, AlterConfigsResponse>(
            ApiKey.AlterConfigs,
            2,
            new() { Resources = [new() { Kind = 4, Name = "1" }] }
        );
        Assert.True(await DescribeAsync(4, "1", "log.cleanup.policy") is { Value: "delete,compact", Source: 3 });

        async Task<KafkaError> AlterAsync(string broker, string name, string value, byte operation = ConfigChange.Set)
        {
            IncrementalAlterConfigsRequest request = new()
            {
                Resources =
                [
                    new()
                    {
                        Kind = 4,
                        Name = broker,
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
            };
            return (
                await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                    ApiKey.IncrementalAlterConfigs,
                    1,
                    request
                )
            )
                .Resources[0]
                .Error;
        }

        async Task<DescribeConfigsResponse.Config> DescribeAsync(byte kind, string resource, string name)
        {
            DescribeConfigsRequest request = new()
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
                WithPlaces = true,
            };
            return (await client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(ApiKey.DescribeConfigs, 4, request))
                .Resources[0]
                .Configs[0];
        }
    }
}
