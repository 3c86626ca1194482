using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sns;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>The attributes that security checks require of infrastructure code.</summary>
public sealed class HardeningTests(SqsNode node) : IClassFixture<SqsNode>
{
    private const string Key = "KmsMasterKeyId";
    private const string NoTls = """{"Bool":{"aws:SecureTransport":"false"}}""";

    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task Managed_keys_are_accepted_and_reported_only_while_the_disks_are_encrypted()
    {
        using GoQueue.Testing.TempFolder folder = new();
        const string Arn = "arn:aws:kms:eu-west-1:123456789012:alias/aws/sqs";
        await using (TestNode declared = await TestNode.StartAsync(["sqs-port=0", "sqs.encrypted-disks=true"], folder: folder.Path))
        {
            SqsClient sqs = new(declared);
            await sqs.CreateAsync("alias", (Key, "alias/aws/sqs"), ("KmsDataKeyReusePeriodSeconds", "300"));
            await sqs.CreateAsync("arn", (Key, Arn));
            await new SnsClient(sqs).CreateAsync("events", (Key, "alias/aws/sns"));
            Assert.Equal(("alias/aws/sqs false", $"{Arn} false", true), await ReadAsync(sqs));

            await sqs.CallAsync("SetQueueAttributes", new { QueueUrl = "arn", Attributes = new { SqsManagedSseEnabled = "true" } });
            Assert.Equal(" true", (await ReadAsync(sqs)).Arn);
            Assert.Equal("InvalidParameter", (await SetTopicAsync(sqs, "events", Key, "alias/own")).Error);
        }

        await using TestNode plain = await TestNode.StartAsync(["sqs-port=0"], folder: folder.Path);
        Assert.Equal((" false", " false", false), await ReadAsync(new SqsClient(plain)));
        Assert.Contains(
            "sqs.encrypted-disks",
            (await SetTopicAsync(new SqsClient(plain), "events", Key, "alias/aws/sns")).Text,
            StringComparison.Ordinal
        );

        static async Task<(string Alias, string Arn, bool Topic)> ReadAsync(SqsClient sqs)
        {
            SnsResponse topic = await new SnsClient(sqs).CallAsync("GetTopicAttributes", ("TopicArn", SnsClient.ArnOf("events")));
            return (await OfAsync("alias"), await OfAsync("arn"), topic.All("value").Contains("alias/aws/sns"));

            async Task<string> OfAsync(string queue) =>
                await sqs.AttributesAsync(queue) is var all ? $"{all[Key]} {all["SqsManagedSseEnabled"]}" : "";
        }
    }

    [Theory]
    [InlineData("\"*\"", NoTls, true)]
    [InlineData("""{"AWS":["*"]}""", """{"Bool":{"aws:SecureTransport":[false]}}""", true)]
    [InlineData("""{"AWS":"*"}""", """{"BoolIfExists":{"AWS:SecureTransport":"False","aws:PrincipalIsAWSService":"false"}}""", true)]
    [InlineData("""{"AWS":"123456789012"}""", NoTls, false)]
    [InlineData("\"*\"", """{"Bool":{"aws:SecureTransport":"true"}}""", false)]
    [InlineData("\"*\"", """{"Bool":{"aws:SecureTransport":"false"},"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}""", false)]
    [InlineData("\"*\"", """{"Bool":{}}""", false)]
    public async Task A_denial_is_enforced_or_rejected(string principal, string condition, bool isEnforced)
    {
        string queue = await Sqs.CreateAsync($"tls-{Guid.NewGuid():N}");

        SqsAnswer set = await SetPolicyAsync(Sqs, queue, Deny("sqs:*", principal, condition));

        SqsAnswer sent = await Sqs.TryAsync("SendMessage", new { QueueUrl = queue, MessageBody = "a" });
        Assert.Equal(isEnforced ? (200, 403) : (400, 200), ((int)set.Status, (int)sent.Status));
    }

    [Fact]
    public async Task A_denial_covers_its_actions_until_the_policy_is_replaced()
    {
        SnsClient sns = new(Sqs);
        string queue = await Sqs.CreateAsync("guarded", ("Policy", Deny("SQS:Send*")));
        await sns.SubscribeAsync(await sns.CreateAsync("guarded", ("Policy", Deny("sns:Publish"))), queue, SnsClient.Raw);
        object batch = new { QueueUrl = queue, Entries = new[] { new { Id = "1", MessageBody = "a" } } };

        Assert.Contains("without TLS", (await Sqs.TryAsync("SendMessageBatch", batch)).Text, StringComparison.Ordinal);
        Assert.Equal(
            "AuthorizationError",
            (await sns.TryAsync("PublishBatch", [("TopicArn", SnsClient.ArnOf("guarded")), .. SnsClient.Batch("a")])).Error
        );
        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));

        await SetTopicAsync(Sqs, "guarded", "Policy", Deny("*"));
        Assert.Equal("AuthorizationError", (await sns.TrySubscribeAsync("guarded", await Sqs.CreateAsync("late"))).Error);
        await SetTopicAsync(Sqs, "guarded", "Policy", string.Empty);
        await sns.PublishAsync("guarded", "copy");
        await SetPolicyAsync(Sqs, queue, Deny("*"));
        await SetPolicyAsync(Sqs, queue, string.Empty);
        Assert.Equal("copy", await sns.DrainAsync(queue));
    }

    [Theory]
    [InlineData("127.0.0.1", "https", 200)]
    [InlineData("127.0.0.1", "https, http", 403)]
    [InlineData("10.0.0.1", "https", 403)]
    public async Task Only_a_trusted_proxy_can_vouch_for_TLS(string proxy, string scheme, int status)
    {
        await using TestNode own = await TestNode.StartAsync(["sqs-port=0", $"proxy.trusted={proxy}"]);
        SqsClient sqs = new(own) { Header = ("X-Forwarded-Proto", scheme) };
        string queue = await sqs.CreateAsync("proxied", ("Policy", Deny("sqs:*")));

        Assert.Equal(status, (int)(await sqs.TryAsync("SendMessage", new { QueueUrl = queue, MessageBody = "a" })).Status);
    }

    private static string Deny(string action, string principal = "\"*\"", string condition = NoTls) =>
        $$"""{"Statement":[{"Effect":"Deny","Principal":{{principal}},"Action":"{{action}}","Resource":"*","Condition":{{condition}} }]}""";

    private static Task<SqsAnswer> SetPolicyAsync(SqsClient sqs, string queue, string policy) =>
        sqs.TryAsync("SetQueueAttributes", new { QueueUrl = queue, Attributes = new { Policy = policy } });

    private static Task<SnsResponse> SetTopicAsync(SqsClient sqs, string topic, string name, string value) =>
        new SnsClient(sqs).TryAsync(
            "SetTopicAttributes",
            ("TopicArn", SnsClient.ArnOf(topic)),
            ("AttributeName", name),
            ("AttributeValue", value)
        );
}
