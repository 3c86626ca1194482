using GoQueue.Broker.Policies;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class DeliveryPolicyTests
{
    /// <summary>The characters mean retry or dead letter: after the first failure, after the third, and for a deleted message.</summary>
    [Theory]
    [InlineData("native", 3, "Nack RDD, LeaseExpiry RDD, Snooze RRD, Rejection DDD, Ttl DDD")]
    [InlineData("standard", 3, "Nack RDR, LeaseExpiry RDR, Snooze RRR, Rejection DDD, Ttl DDD")]
    [InlineData("fifo", 3, "Nack RDR, LeaseExpiry RDR, Snooze RRR, Rejection DDD, Ttl DDD")]
    [InlineData("standard", null, "Nack RRR, LeaseExpiry RRR, Snooze RRR, Rejection DDD, Ttl DDD")]
    public async Task Each_kind_of_group_chooses_between_retry_and_dead_letter(string kind, int? maxAttempts, string expected)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        bool isSqs = kind != "native";
        GroupSettings settings = DeclaredGroups.OfOrders with
        {
            DurableLeases = true,
            MaxAttempts = maxAttempts,
            DeadLetterTopic = maxAttempts is null ? null : "orders.dlq",
            Queue = isSqs ? new QueueSettings(0, "{}") : null,
        };
        GroupImage group = await broker.GroupAdmin.DeclareAsync(
            settings,
            order: kind == "fifo" ? GroupOrder.Key : null,
            name: isSqs ? "orders.sqs" : "billing"
        );
        DeliveryPolicy policy = new(broker.Metadata.Image, group.Id, orders.Topic, broker.LoopOf(orders).Topic);

        Assert.Equal(
            expected.Split(", "),
            Enum.GetValues<FailureCause>()[1..]
                .Select(cause => $"{cause} {Choose(cause, 1, false)}{Choose(cause, 3, false)}{Choose(cause, 1, true)}")
        );
        Assert.Equal((isSqs, isSqs, !isSqs), (policy.KeepsFollowers, DeliveryPolicy.AcceptsLateReceipts(group), policy.HasCircuitBreaker));
        Assert.Equal(isSqs ? int.MaxValue : 3, policy.IsolationLimit);
        Assert.Null(policy.AfterFailure(new DeliveryAttempts(3, 3) { IsSuspect = true }, FailureCause.LeaseExpiry, isDeleted: false));

        char Choose(FailureCause cause, int failures, bool isDeleted) =>
            policy.AfterFailure(new(failures, failures), cause, isDeleted) is null ? 'R' : 'D';
    }
}
