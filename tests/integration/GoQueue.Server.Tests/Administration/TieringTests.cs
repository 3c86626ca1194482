using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Administration;

public sealed class TieringTests : IAsyncLifetime
{
    private readonly TempFolder store = new();
    private TestNode node = null!;

    public async Task InitializeAsync()
    {
        // A continuous backup also uploads a large active segment, which would move the boundaries at any time.
        node = await TestNode.StartAsync(["kafka-port=0", $"tiering.url={store.Path}", "maintenance.interval=1s", "backup.interval=0s"]);
        await PostAsync(
            "/v1/topics",
            new
            {
                name = "orders",
                partitions = 1,
                tiered = true,
                segmentBytes = 1 << 20,
            }
        );
        await node.ReadAsync("orders"); // waits until the partition has a leader
    }

    public async Task DisposeAsync()
    {
        await node.DisposeAsync();
        store.Dispose();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Kafka_lists_the_boundaries_of_the_tiers()
    {
        Assert.Equal((0, -1, 0), (await ListAsync(-4), await ListAsync(-5), await ListAsync(-6)));

        // Each message fills a segment.
        await PostAsync("/v1/topics/orders/publish", new { value = new string('a', 600_000) });
        await PostAsync("/v1/topics/orders/publish", new { value = new string('b', 600_000) });
        await Eventually.TrueAsync(async () => await ListAsync(-5) == 0, "the first segment is uploaded");
        Assert.Equal((0, 1), (await ListAsync(-4), await ListAsync(-6)));

        using HttpResponseMessage altered = await node.Http.PatchAsJsonAsync("/v1/topics/orders", new { localRetentionBytes = 0 });
        await Eventually.TrueAsync(async () => await ListAsync(-4) == 1, "the first segment is evicted");
        Assert.Equal((0, 0), (await ListAsync(-2), await ListAsync(1)));
    }

    [Fact]
    public async Task The_dead_letter_topic_follows_its_source_except_for_its_own_limits()
    {
        await PostAsync("/v1/topics", new { name = "orders.dlq", localRetentionBytes = 7 });

        using HttpResponseMessage altered = await node.Http.PatchAsJsonAsync(
            "/v1/topics/orders",
            new { localRetentionMs = 5, localRetentionBytes = 6 }
        );

        JsonNode settings = (await node.Http.GetFromJsonAsync<JsonNode>("/v1/topics/orders.dlq"))!["settings"]!;
        Assert.Equal((true, 5, 7), ((bool)settings["tiered"]!, (int)settings["localRetentionMs"]!, (int)settings["localRetentionBytes"]!));
    }

    [Theory]
    [InlineData("""{"tiered":false}""", "cannot be turned off")]
    [InlineData("""{"unset":["tiered"]}""", "cannot be turned off")]
    [InlineData("""{"cleanupPolicy":"compact"}""", "both tiered and compacted")]
    [InlineData("""{"kafkaHints":"remote.log.copy.disable=true"}""", "cannot be disabled")]
    [Trait("Speed", "Slow")]
    public async Task A_change_that_conflicts_with_tiering_is_rejected(string patch, string reason)
    {
        using HttpResponseMessage response = await node.Http.PatchAsJsonAsync("/v1/topics/orders", JsonNode.Parse(patch));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains(reason, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_directory_store_passes_the_check_without_loading_the_AWS_SDK()
    {
        Assert.True((bool)(await PostAsync("/v1/admin/tiering/check", new { }))["healthy"]!);

        Assert.DoesNotContain(AppDomain.CurrentDomain.GetAssemblies(), static one =>
            one.FullName!.StartsWith("AWSSDK", StringComparison.Ordinal)
        );
    }

    private async Task<JsonNode> PostAsync(string path, object body)
    {
        using HttpResponseMessage response = await node.Http.PostAsJsonAsync(path, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private async Task<long> ListAsync(long time)
    {
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        ListOffsetsRequest request = new() { Topics = [new() { Name = "orders", Partitions = [new() { Time = time }] }] };
        ListOffsetsResponse response = await client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, 11, request);
        Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);
        return response.Topics[0].Partitions[0].Offset;
    }
}
