using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Attributes whose values depend on the server or on the topic of the queue.</summary>
public sealed class AttributeTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task Queues_report_encryption_only_if_the_operator_has_declared_it()
    {
        const string Name = "SqsManagedSseEnabled";
        await using TestNode declared = await TestNode.StartAsync(["sqs-port=0", "sqs.encrypted-disks=true"]);
        SqsClient encrypted = new(declared);

        Assert.Equal("false", await GetAsync(Sqs, await Sqs.CreateAsync("sse"), Name));
        Assert.Equal("InvalidAttributeValue", await SetAsync(Sqs, "sse", (Name, "true")));
        Assert.Equal("true", await GetAsync(encrypted, await encrypted.CreateAsync("sse"), Name));
        foreach (string value in (string[])["false", "true"])
        {
            Assert.Null(await SetAsync(encrypted, "sse", (Name, value)));
            Assert.Equal(value, await GetAsync(encrypted, await encrypted.CreateAsync("sse", (Name, value)), Name));
        }

        Assert.Equal("InvalidAttributeValue", await SetAsync(encrypted, "sse", ("KmsMasterKeyId", "key")));
        Assert.Equal("InvalidAttributeName", await SetAsync(encrypted, "sse", ("KmsMasterKeyId", "key"), (Name, "true")));
    }

    [Fact]
    public async Task A_queue_that_is_its_own_dead_letter_queue_keeps_its_messages()
    {
        const string Name = "RedrivePolicy";
        string queue = await Sqs.CreateAsync("own");
        Assert.Null(await SetAsync(Sqs, queue, (Name, SqsClient.RedrivePolicy(queue, 1))));
        await Sqs.SendAsync(queue, "a");

        Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0));

        Assert.Equal("2", Assert.Single(await Sqs.ReceiveAsync(queue)).Receives);
        Assert.Contains(SqsClient.ArnOf(queue), await GetAsync(Sqs, queue, Name), StringComparison.Ordinal);
        Assert.Null(await SetAsync(Sqs, queue, (Name, string.Empty)));
        Assert.Null(await GetAsync(Sqs, queue, Name));
    }

    [Fact]
    public async Task A_message_of_the_reported_maximum_size_fits_into_an_adopted_topic()
    {
        const string Name = "MaximumMessageSize";
        await Sqs.Node.SendAsync("POST", "/v1/topics", """{"name":"small","settings":{"maxMessageBytes":5024}}""");
        SqsAnswer tooLarge = await Sqs.TryAsync("CreateQueue", """{"QueueName":"small","Attributes":{"MaximumMessageSize":"9000"}}""");
        string queue = await Sqs.CreateAsync("small");

        Assert.Equal("4000", await GetAsync(Sqs, queue, Name));
        Assert.Equal("QueueAlreadyExists", tooLarge.Error);
        await Sqs.SendAsync(queue, new string('x', 4000), new string('g', 128));
        Assert.Null(await SetAsync(Sqs, queue, (Name, "9000")));
        Assert.Equal("9000", await GetAsync(Sqs, queue, Name));
        await Sqs.SendAsync(queue, new string('x', 9000));
    }

    [Fact]
    public async Task The_redrive_policy_keeps_the_spacing_of_the_client()
    {
        string policy = SqsClient.RedrivePolicy(await Sqs.CreateAsync("compact-dead"), 5);
        string spaced = $$"""{"deadLetterTargetArn": "{{SqsClient.ArnOf("compact-dead")}}", "maxReceiveCount": 5}""";

        Assert.Equal(policy, await GetAsync(Sqs, await Sqs.CreateAsync("compact", ("RedrivePolicy", policy)), "RedrivePolicy"));
        Assert.Null(await SetAsync(Sqs, "compact", ("RedrivePolicy", spaced)));
        Assert.Equal(spaced, await GetAsync(Sqs, "compact", "RedrivePolicy"));
    }

    private static async Task<string?> GetAsync(SqsClient sqs, string queue, string name) =>
        (string?)(await sqs.AttributesAsync(queue))[name];

    private static async Task<string?> SetAsync(SqsClient sqs, string queue, params (string, string)[] values) =>
        (
            await sqs.TryAsync("SetQueueAttributes", new { QueueUrl = queue, Attributes = values.ToDictionary(StringComparer.Ordinal) })
        ).Error;
}
