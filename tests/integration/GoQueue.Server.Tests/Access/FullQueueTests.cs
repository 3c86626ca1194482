using System.Net;
using GoQueue.Client;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access;

public sealed class FullQueueTests
{
    private const string Named = "`goqueue job cancel billing orders 0/";
    private const string Unnamed = "a pending message keeps later messages on disk";

    [Fact]
    public async Task Only_a_caller_that_may_see_the_group_learns_the_pending_message()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient admin = node.Connect(node.AdminKey);
        await admin.Tenants.CreateAsync("acme");
        string owner = await KeyAsync("""{"user":"owner","roles":["admin"],"tenant":"acme"}""");
        string producer = await KeyAsync("""{"user":"shop","roles":["producer"],"tenant":"acme"}""");
        await using GoQueueClient acme = node.Connect(owner);
        await acme.Admin.CreateTopicAsync("orders", 2, new() { KeepUnsettled = true, RetentionBytes = 1 << 20 });
        await acme.Groups.CreateAsync(new("billing") { Settings = new() { Topics = ["orders"] } });
        string large = $$"""{"partition":0,"value":"{{new string('x', 500_000)}}"}""";
        RestAnswer filling;
        do
        {
            filling = await node.SendAsync(owner, "POST", "/v1/topics/orders/publish", large);
        } while (filling.Status == HttpStatusCode.OK);

        Assert.All(await ErrorsAsync(owner), static error => Assert.Contains(Named, error, StringComparison.Ordinal));
        Assert.All(await ErrorsAsync(producer), HidesGroup);
        Assert.Contains("`goqueue job cancel acme/billing acme/orders 0/", await HealthAsync(node.AdminKey), StringComparison.Ordinal);
        HidesGroup(await HealthAsync(await node.CreateKeyAsync("oncall", "operator")));

        async Task<string> KeyAsync(string body) =>
            (await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", body)).Json.GetProperty("secret").GetString()!;

        async Task<string> HealthAsync(string key) =>
            string.Concat((await node.SendAsync(key, "GET", "/v1/admin/health")).Json.GetProperty("problems").EnumerateArray());

        async Task<string[]> ErrorsAsync(string key)
        {
            const string Both = """{"messages":[{"partition":0,"value":"a"},{"partition":1,"value":"b"}]}""";
            RestAnswer single = await node.SendAsync(key, "POST", "/v1/topics/orders/publish", large);
            RestAnswer batch = await node.SendAsync(key, "POST", "/v1/topics/orders/batch", Both);
            await using GoQueueClient client = node.Connect(key);
            await using GoQueueProducer stream = client.CreateProducer();
            GoQueueException streamed = await Assert.ThrowsAsync<GoQueueException>(() =>
                stream.SendAsync("orders", ProducerMessage.OfText(null, "a") with { Partition = 0 }).AsTask()
            );
            return
            [
                single.Detail,
                batch.Json.GetProperty("results")[0].GetProperty("error").GetProperty("detail").GetString()!,
                streamed.Detail,
            ];
        }

        static void HidesGroup(string text)
        {
            Assert.Contains(Unnamed, text, StringComparison.Ordinal);
            Assert.DoesNotContain("billing", text, StringComparison.Ordinal);
        }
    }
}
