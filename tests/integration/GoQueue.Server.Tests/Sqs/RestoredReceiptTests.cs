using System.Net.Http.Json;
using System.Text.Json.Nodes;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Sqs;

public sealed class RestoredReceiptTests
{
    [Fact]
    public async Task After_a_restore_an_old_handle_deletes_only_its_own_message()
    {
        using TempFolder store = new();
        string url = $"file://{store.Path}";
        string[] settings = ["sqs-port=0", $"backup.locations={url}"];
        await using TestNode lost = await TestNode.StartAsync(settings);
        await using TestNode restored = await TestNode.StartAsync(settings);
        (SqsClient east, SqsClient west) = (new(lost), new(restored));
        string queue = await east.CreateAsync("orders");
        await east.SendAsync(queue, "kept");
        SqsMessage kept = Assert.Single(await east.ReceiveAsync(queue, visibility: 600));
        await RunAsync(lost, "/v1/backups", url);
        List<SqsMessage> gone = await SendAndReceiveAsync(east, queue);

        await RunAsync(restored, "/v1/cluster/restore", url);
        Assert.Null(await west.SetVisibilityAsync(queue, kept, 0));
        await SendAndReceiveAsync(west, queue);

        foreach (SqsMessage message in gone)
        {
            Assert.Equal("ReceiptHandleIsInvalid", await west.DeleteAsync(queue, message));
        }

        Assert.Null(await west.DeleteAsync(queue, kept));
        Assert.Equal($"0/{gone.Count}/0", await west.CountsAsync(queue));
    }

    private static async Task<List<SqsMessage>> SendAndReceiveAsync(SqsClient client, string queue)
    {
        for (int i = 0; i < 10; i++)
        {
            await client.SendAsync(queue, "later");
        }

        List<SqsMessage> received = [];
        while (await client.ReceiveAsync(queue, wait: 0) is [_, ..] some)
        {
            received.AddRange(some);
        }

        return received;
    }

    private static async Task RunAsync(TestNode node, string path, string url)
    {
        for (JsonNode? job = null; (bool?)job?["finished"] is not true; )
        {
            using HttpResponseMessage response = await node.Http.PostAsJsonAsync(path, new { url, jobId = (string?)job?["jobId"] ?? "" });
            job = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
        }
    }
}
