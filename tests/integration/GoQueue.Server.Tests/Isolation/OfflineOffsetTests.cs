using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Kafka;

namespace GoQueue.Server.Tests.Isolation;

[Trait("Speed", "Slow")]
public sealed class OfflineOffsetTests
{
    private const KafkaError Unstable = KafkaError.UnstableOffsetCommit;

    [Fact]
    public async Task OffsetFetch_serves_the_other_partitions_and_withholds_only_offsets_that_may_be_hidden()
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 1, 2, 5);
        using KafkaWire client = await cluster.ConnectKafkaAsync();
        foreach (string group in (string[])["kafka", "taken-over"])
        {
            Assert.Equal(KafkaError.None, await client.CommitAsync(0, group: group));
        }

        await CommitNativelyAsync("native", 2);
        await CommitNativelyAsync("taken-over", 1);
        await CommitNativelyAsync("migrated", 2);
        await cluster.StopLastNodeAsync();
        Assert.Equal(KafkaError.None, (await client.JoinAsync(["orders"])).Error);

        Assert.Equal([(true, KafkaError.None), (false, KafkaError.None), (false, KafkaError.None)], await FetchAsync("kafka"));
        Assert.Equal(
            [(false, KafkaError.None), (false, KafkaError.None), (false, KafkaError.None)],
            await FetchAsync(KafkaGroupRequests.Group)
        );
        Assert.Equal([(true, KafkaError.None), (true, KafkaError.None), (false, Unstable)], await FetchAsync("taken-over"));
        Assert.Equal([(false, KafkaError.None), (false, KafkaError.None), (false, Unstable)], await FetchAsync("native"));
        Assert.Equal(KafkaError.None, await client.CommitAsync(0, group: "migrated"));
        Assert.Equal([(true, KafkaError.None), (false, KafkaError.None), (false, Unstable)], await FetchAsync("migrated"));
        Assert.Equal(KafkaError.NotCoordinator, (await AskAsync("native", version: 5)).Error);
        Assert.Equal(KafkaError.None, (await AskAsync("kafka", version: 5)).Error);

        Task CommitNativelyAsync(string group, int partition) =>
            cluster.RunAsync(
                "POST",
                $"/v1/groups/{group}/commit",
                $$"""{"type":"exclusive","offsets":[{"topic":"orders","partition":{{partition}},"offset":0}]}"""
            );

        Task<OffsetFetchResponse> AskAsync(string group, short version) =>
            client.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(
                ApiKey.OffsetFetch,
                version,
                new() { Group = group, Topics = [new() { Name = "orders", Partitions = [0, 1, 2] }] }
            );

        async Task<(bool HasOffset, KafkaError Error)[]> FetchAsync(string group)
        {
            OffsetFetchResponse response = await AskAsync(group, version: 7);
            Assert.Equal(KafkaError.None, response.Error);
            return [.. response.Topics[0].Partitions.Select(static one => (one.Offset >= 0, one.Error))];
        }
    }
}
