using GoQueue.History.Checking.Cluster;
using GoQueue.History.Checking.Delays;
using GoQueue.History.Checking.Groups;
using GoQueue.History.Checking.Isolation;
using GoQueue.History.Checking.Log;
using GoQueue.History.Checking.Queues;
using GoQueue.History.Checking.Transactions;

namespace GoQueue.History.Checking;

/// <summary>
/// Creates all checks in the order in which they receive events. Fact collection runs first, because the other checks read its results.
/// </summary>
internal static class AllChecks
{
    public static Check[] Create(CheckContext context) =>
        [
            new LogFacts(context),
            new LossCheck(context),
            new PollCheck(context),
            new ReadingCheck(context),
            new ProducerOrderCheck(context),
            new WatermarkCheck(context),
            new RetentionCheck(context),
            new ReplicaCheck(context),
            new LivenessCheck(context),
            new HealthCheck(context),
            new TransactionCheck(context),
            new CycleCheck(context),
            new PipelineCheck(context),
            new SequenceCheck(context),
            new CommittedOffsetCheck(context),
            new AssignmentCheck(context),
            new HandoverCheck(context),
            new QueueCheck(context),
            new RedriveCheck(context),
            new PriorityCheck(context),
            new DelayCheck(context),
            new PurgeCheck(context),
            new CancelCheck(context),
            new PolicyCheck(context),
            new DispatchCheck(context),
            new RegisterCheck(context),
            new LeaderCheck(context),
            new RaftCheck(context),
            new TopicLifecycleCheck(context),
            new IsolationCheck(context),
        ];
}
