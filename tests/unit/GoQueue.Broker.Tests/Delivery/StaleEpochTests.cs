using System.Reflection;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>A request starts in one leader epoch and resumes after the same node has leased messages in the next epoch.</summary>
public sealed class StaleEpochTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_poll_or_reset_from_an_older_epoch_keeps_the_newer_leases(bool isReset)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        ILeaderPartition leader = DispatchProxy.Create<ILeaderPartition, ReelectedLeader>();
        ReelectedLeader control = (ReelectedLeader)leader;
        control.Partition = broker.LoopOf(partition);
        DeliveryTable table = broker.Leader.Deliveries;
        LeaseRequest poll = new(new GroupId(Guid.NewGuid()), 0, GroupStart.Earliest, 10, 1 << 20, 10, TimeSpan.FromHours(1), "worker");
        PositionOperation reset = new(poll.Group, 0, Offset.Zero, IsReset: true);
        if (isReset)
        {
            (await table.CommitAsync(control.Partition, reset, null)).Dispose(); // creates the group's offset
        }

        Task<OperationReply> stale = isReset ? table.CommitAsync(leader, reset, null).AsTask() : table.LeaseAsync(leader, poll).AsTask();
        await control.Reelected.Task.WaitAsync(TimeSpan.FromMinutes(1));
        using OperationReply first = await table.LeaseAsync(leader, poll);
        Assert.Single(LeaseReply.Read(first.Body.Span)!.Leases);

        control.Resume.SetResult();
        using OperationReply late = await stale;
        using OperationReply second = await table.LeaseAsync(leader, poll);

        Assert.Empty(LeaseReply.Read(second.Body.Span)!.Leases);
        Assert.Equal(isReset ? ErrorCode.None : ErrorCode.NotLeader, late.Error.Code);
    }

    /// <summary>Reports the next epoch once the first state record is stored, and delays the response to that append.</summary>
    internal class ReelectedLeader : DispatchProxy
    {
        public ILeaderPartition Partition { get; set; } = null!;

        public TaskCompletionSource Reelected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resume { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(Partition, [.. args!.Select(arg => arg is LeaderEpoch ? Partition.LeadingEpoch : arg)]) switch
            {
                LeaderEpoch epoch when Reelected.Task.IsCompleted => new LeaderEpoch(epoch.Value + 1),
                ValueTask<PublishReceipt> append when !Reelected.Task.IsCompleted => new ValueTask<PublishReceipt>(DelayAsync(append)),
                var result => result,
            };

        private async Task<PublishReceipt> DelayAsync(ValueTask<PublishReceipt> append)
        {
            PublishReceipt receipt = await append;
            Reelected.SetResult();
            await Resume.Task;
            return receipt;
        }
    }
}
