namespace GoQueue.Cli.Tests.Commands;

/// <summary>How the commands show SQS queues.</summary>
public sealed class SqsTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Dlq_list_counts_the_remaining_messages_of_a_dead_letter_queue()
    {
        const string Policy = """{"deadLetterTargetArn":"arn:aws:sqs:r:0:failed","maxReceiveCount":1}""";
        using HttpClient http = new();
        string[] requests =
        [
            "?Action=CreateQueue&QueueName=failed",
            $"?Action=CreateQueue&QueueName=jobs&Attribute.Name=RedrivePolicy&Attribute.Value={Policy}",
            "failed?Action=SendMessage&MessageBody=a",
            "failed?Action=PurgeQueue",
            "failed?Action=SendMessage&MessageBody=b",
        ];
        foreach (string request in requests)
        {
            await http.GetStringAsync(new Uri($"http://{broker.Sqs}/{request}"));
        }

        string list = (await broker.RunAsync("dlq", "list", "-o", "table")).Text;

        Assert.Matches(@"failed \(SQS\) +1 ", list);
        Assert.DoesNotContain("jobs", list, StringComparison.Ordinal);
    }
}
