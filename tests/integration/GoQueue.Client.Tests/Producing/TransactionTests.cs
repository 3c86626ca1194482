using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core;

namespace GoQueue.Client.Tests.Producing;

/// <summary>Messages of transactions go out in batches, each of them once.</summary>
public sealed class TransactionTests
{
    [Theory]
    [InlineData(PublishStep.StoreAndCut)]
    [InlineData(PublishStep.Cut)]
    internal async Task T4_a_publish_whose_answer_was_lost_is_in_its_transaction_once(PublishStep step)
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        ScriptedPartition[] stored = fixture.Server.AddTopic("t", partitions: 2);
        fixture.Server.OnPublish = (number, _) => number is 1 or 4 or 5 ? new PublishPlan(step) : PublishPlan.Store;
        for (int round = 0; round < 3; round++)
        {
            await using GoQueueTransaction transaction = await fixture.Client.Transactions.BeginAsync("program");
            IReadOnlyList<DeliveryReport> reports = await transaction.PublishAsync("t", Messages(round * 100, 100));
            await transaction.PublishAsync("t", Messages((round * 100) + 100, 1)[0] with { Partition = 1 });
            await transaction.CommitAsync();
            Assert.Equal(100, reports.Select(report => (report.Partition, report.Offset)).Distinct().Count());
        }

        Assert.Equal(303, stored.Sum(partition => partition.Values().Count));
        Assert.Equal([0, 1, 2], stored[0].Headers().Select(static header => (int)header.Epoch).Distinct());
        Assert.DoesNotContain("Publish", fixture.Server.Calls);
    }

    [Fact]
    public async Task What_cannot_be_stored_fails_the_rest_and_leaves_the_next_transaction_alone()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        bool isEnded = false;
        fixture.Server.OnPublish = (_, _) =>
            Volatile.Read(ref isEnded) ? PublishPlan.Refuse(ErrorCode.TransactionEnded) : PublishPlan.Store;
        await using GoQueueTransaction broken = await fixture.Client.Transactions.BeginAsync("program");
        await broken.PublishAsync("t", Messages(0, 10));
        Volatile.Write(ref isEnded, true);
        GoQueueException refused = await Assert.ThrowsAsync<GoQueueException>(() => broken.PublishAsync("t", Messages(10, 1000)));
        await Assert.ThrowsAsync<GoQueueException>(() => broken.PublishAsync("t", Messages(20, 1)));
        Assert.Equal(ErrorCode.TransactionEnded, refused.Code);
        Assert.Equal(ErrorCode.TransactionEnded, (await Assert.ThrowsAsync<GoQueueException>(() => broken.CommitAsync())).Code);

        Volatile.Write(ref isEnded, false);
        await using GoQueueTransaction next = await fixture.Client.Transactions.BeginAsync("program");
        await next.PublishAsync("t", Messages(2000, 10));
        await next.CommitAsync();
        Assert.Equal(10, stored[0].Headers().Where(static header => header.Epoch == 1).Sum(static header => header.Records));
        Assert.Single(fixture.Server.Calls, "Commit");
    }

    private static ProducerMessage[] Messages(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(static i => ProducerMessage.OfText($"k{i}", $"v{i}"))];
}
