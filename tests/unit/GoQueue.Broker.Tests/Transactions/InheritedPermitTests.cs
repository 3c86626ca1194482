using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests.Transactions;

public sealed class InheritedPermitTests
{
    [Fact]
    public async Task A_job_lookup_at_a_new_leader_does_not_release_the_permit_of_an_open_transaction()
    {
        VirtualDisk disk = new();
        TransactionReference open;
        await using (TestBroker first = TestBroker.Open(disk))
        {
            await first.PublishAsync(await first.CreateAsync("orders", partitions: 2), Batches.Of("a"));
            await first.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1, DurableLeases = true });
            Delivered job = await new Worker(first.Groups, "billing", "orders").NextAsync(TimeSpan.FromMinutes(1));
            open = await TransactionSteps.BeginAsync(first, "billing", TimeSpan.FromMinutes(10));
            SettleRequest ack = new("billing", Settlement.Acknowledge, [job.Receipt], null) { Transaction = open.Producer };
            Assert.Equal(ErrorCode.None, (await first.Groups.SettleAsync(ack, default)).Require()[0].Error.Code);
            await first.PublishAsync(job.Partition, Batches.Of("waiting"));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await broker.PublishAsync(broker.PartitionsOf("orders")[1], Batches.Of("b"));
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int poll = 0; poll < 20; poll++)
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(100));
            await broker.Api.ListJobsAsync(JobState.Waiting);
            Assert.Empty(await worker.PollAsync());
        }

        (await broker.Transactions.EndAsync(open, true, default)).Require();
        Assert.Single(await broker.PollSoonAsync(worker));
    }
}
