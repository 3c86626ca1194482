using System.Reflection;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>A partition goes to another member of an exclusive group.</summary>
public sealed class HandoverTests
{
    /// <summary>
    /// A slow disk holds the last commit of an owner until its session is over; then that and the first poll of the next one are answered
    /// together, in any order.
    /// </summary>
    [Fact]
    public async Task O5_the_next_owner_begins_behind_a_commit_that_was_under_way()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        ILeaderPartition leader = DispatchProxy.Create<ILeaderPartition, HeldAnswers>();
        HeldAnswers held = (HeldAnswers)leader;
        held.Partition = broker.LoopOf(partition);
        GroupId group = new(Guid.NewGuid());
        GroupDelivery delivery = new(
            group,
            new GroupLeases(Offset.Zero, 1, []),
            GroupCursor.At(Offset.Zero),
            leader,
            leader.LeadingEpoch,
            broker.Leader.DeliveryServices
        )
        {
            Before = [],
        };
        LeaseRequest poll = new(group, 1, GroupStart.Earliest, 10, 1 << 20, 10, LeaseRequest.Forever, "first");
        (await delivery.LeaseAsync(poll)).Dispose();

        Task<Error> commit = delivery.CommitAsync(new PositionOperation(group, 1, new Offset(2), IsReset: false), null).AsTask();
        Task<OperationReply> next = delivery.LeaseAsync(poll with { Epoch = 2, Consumer = "second" }).AsTask();
        await held.AnswerAsync(1);
        await held.AnswerAsync(0);

        Assert.Equal(ErrorCode.None, (await commit).Code);
        using OperationReply reply = await next;
        Assert.Equal([(new Offset(2), 1)], LeaseReply.Read(reply.Body.Span)!.Leases.Select(static lease => (lease.First, lease.Count)));
    }

    /// <summary>State records are appended at once, and answered when the test says so.</summary>
    internal class HeldAnswers : DispatchProxy
    {
        private readonly List<(Task<PublishReceipt> Stored, TaskCompletionSource<PublishReceipt> Answer)> appends = [];

        public ILeaderPartition Partition { get; set; } = null!;

        /// <summary>Who waits for it goes on within this call.</summary>
        public async Task AnswerAsync(int number) => appends[number].Answer.SetResult(await appends[number].Stored);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            object? answer = targetMethod!.Invoke(Partition, args);
            if (answer is not ValueTask<PublishReceipt> stored)
            {
                return answer;
            }

            appends.Add((stored.AsTask(), new()));
            return new ValueTask<PublishReceipt>(appends[^1].Answer.Task);
        }
    }
}
