using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Transactions;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Kafka;

public sealed class TransactionAdminTests
{
    [Fact]
    public async Task A_transaction_is_listed_and_described_with_its_Kafka_state()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders");
        Assert.Equal(KafkaError.TransactionalIdNotFound, (await DescribeAsync()).Error);
        RestAnswer begun = await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"import","timeoutMs":600000}""");
        string identity = begun.Json.GetRawText().Trim('{', '}');
        await node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{identity}},"topic":"orders","value":"a"}""");

        DescribeTransactionsResponse.Transaction open = await DescribeAsync();
        Assert.Equal(("Ongoing", 600_000, "orders"), (open.State, open.TimeoutMillis, Assert.Single(open.Topics).Name));
        ListTransactionsResponse listed = await ListAsync(new() { States = ["Ongoing", "Open"], Producers = [open.Producer] });
        Assert.Equal(("import", "Open"), (Assert.Single(listed.Transactions).TransactionalId, Assert.Single(listed.UnknownStates)));
        Assert.Empty((await ListAsync(new() { States = ["Empty"] })).Transactions);
        Assert.Empty((await ListAsync(new() { Producers = [open.Producer + 1] })).Transactions);
        Assert.Empty((await ListAsync(new() { LongerThanMillis = 600_000 })).Transactions);

        await node.SendAsync("POST", "/v1/transactions/abort", $$"""{{{identity}}}""");
        await Eventually.TrueAsync(async () => await DescribeAsync() is { State: "CompleteAbort", Topics: [] }, "the abort is complete");

        Task<ListTransactionsResponse> ListAsync(ListTransactionsRequest request) =>
            client.AskAsync<ListTransactionsRequest, ListTransactionsResponse>(ApiKey.ListTransactions, 1, request);

        async Task<DescribeTransactionsResponse.Transaction> DescribeAsync()
        {
            DescribeTransactionsResponse response = await client.AskAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(
                ApiKey.DescribeTransactions,
                0,
                new() { TransactionalIds = ["import"] }
            );
            return Assert.Single(response.Transactions);
        }
    }
}
