using System.Net;
using GoQueue.Client;

namespace GoQueue.Server.Tests.Access;

public sealed class JobQueueDeclarationTests
{
    [Fact]
    public async Task A_worker_key_makes_the_first_declaration_of_a_job_queue_and_no_other_change()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient admin = node.Connect(node.AdminKey);
        await admin.Jobs.CreateQueueAsync("mails", new() { Partitions = 1 });
        await admin.Admin.CreateTopicAsync("other", 1);
        string key = await node.CreateKeyAsync("mailer", "consumer");
        const string Attempts = """{"merge":true,"settings":{"topics":["mails"],"maxAttempts":5}}""";

        Assert.Equal(HttpStatusCode.Forbidden, await DeclareAsync("""{"settings":{"topics":["other"]}}"""));
        Assert.Equal(HttpStatusCode.Forbidden, await DeclareAsync("""{"settings":{"topics":["mails"],"jobQueue":false}}"""));
        Assert.Equal(HttpStatusCode.OK, await DeclareAsync("""{"settings":{"topics":["mails"],"maxAttempts":5}}"""));
        Assert.Equal(HttpStatusCode.OK, await DeclareAsync(Attempts));
        await admin.Groups.AlterAsync("mails", new() { Rate = "9/s" });
        Assert.Equal(HttpStatusCode.OK, await DeclareAsync(Attempts));
        Assert.Equal(HttpStatusCode.Forbidden, await DeclareAsync("""{"merge":true,"settings":{"topics":["mails"]}}"""));
        Assert.Equal("9/s", (await admin.Groups.DescribeAsync("mails")).Settings?.Rate);

        async Task<HttpStatusCode> DeclareAsync(string body) => (await node.SendAsync(key, "PUT", "/v1/groups/mails", body)).Status;
    }

    [Theory]
    [InlineData("true", "", HttpStatusCode.OK)]
    [InlineData("false", "", HttpStatusCode.Forbidden)]
    [InlineData("true", ",\"rate\":\"99/s\"", HttpStatusCode.Forbidden)]
    public async Task The_first_declaration_must_keep_the_limit_of_an_operator(string merges, string rate, HttpStatusCode expected)
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient admin = node.Connect(node.AdminKey);
        await admin.Jobs.CreateQueueAsync("mails", new() { Partitions = 1 });
        await admin.Groups.AlterAsync("mails", new() { Rate = "9/s" });
        string body = $$$"""{"merge":{{{merges}}},"settings":{"topics":["mails"],"maxAttempts":5{{{rate}}}}}""";

        Assert.Equal(
            expected,
            (await node.SendAsync(await node.CreateKeyAsync("mailer", "consumer"), "PUT", "/v1/groups/mails", body)).Status
        );
        Assert.Equal("9/s", (await admin.Groups.DescribeAsync("mails")).Settings?.Rate);
    }
}
