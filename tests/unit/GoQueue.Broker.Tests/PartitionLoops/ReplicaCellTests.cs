using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.Tests.PartitionLoops;

/// <summary>Steps of one replica of three: who is answered by them, and what they leave to be done.</summary>
public sealed class ReplicaCellTests
{
    private static readonly NodeId N1 = new("n1");
    private static readonly NodeId N2 = new("n2");
    private static readonly NodeId N3 = new("n3");
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private readonly SynchronizedReplica cell;

    public ReplicaCellTests()
    {
        PartitionReplica replica = new(N1, new ReplicaOptions { MaxLag = TimeSpan.FromSeconds(10) });
        replica.Open(Offset.Zero, Offset.Zero, Offset.Zero);
        cell = new SynchronizedReplica(
            new TopicPartition(new TopicId(Guid.Empty), new PartitionIndex(0)),
            replica,
            new OneEpoch(),
            static end => end
        );
    }

    [Fact]
    public async Task A_report_of_the_last_follower_answers_publishers_at_once()
    {
        cell.Lead(View(1, N1), Offset.Zero, Now);
        (Task<PublishReceipt> byAll, Task<PublishReceipt> byLeader) = (Append(1, Acks.All), Append(2, Acks.Leader));
        Assert.Equal(ReplicaEffects.None, cell.BecameDurable(new Offset(2), Now));
        Assert.Equal(1, (await byLeader).Replicas);
        Assert.Equal(ReplicaEffects.None, Report(N2, 2));
        Assert.False(byAll.IsCompleted);
        Assert.Equal(ReplicaEffects.HasMoved, Report(N3, 2));
        Assert.Equal((ErrorCode.None, 3), ((await byAll).Error.Code, (await byAll).Replicas));
        Assert.Equal((new Offset(2), true), (cell.Status.ReadableEnd, cell.Status.KnowsEnd));
    }

    [Fact]
    public async Task R10_who_waits_for_followers_that_are_gone_is_told_so_and_a_smaller_set_is_proposed()
    {
        cell.Lead(View(1, N1), Offset.Zero, Now);
        Task<PublishReceipt> waiting = Append(1, Acks.All);
        Assert.Equal(ReplicaEffects.None, cell.Tick(Now));
        Assert.Null(cell.CheckEnoughReplicas(Now));
        TimeSpan later = Now + TimeSpan.FromSeconds(11);
        Assert.Equal(ReplicaEffects.HasProposal, cell.Tick(later));
        Assert.Equal(ErrorCode.NotEnoughReplicasAfterAppend, (await waiting).Error.Code);
        Assert.NotNull(cell.CheckEnoughReplicas(later));
    }

    [Fact]
    public async Task A_leader_that_follows_another_tells_who_waits_that_the_outcome_is_unknown()
    {
        cell.Lead(View(1, N1), Offset.Zero, Now);
        Task<PublishReceipt> waiting = Append(1, Acks.All);
        Assert.Equal(ErrorCode.None, cell.Status.NotLeaderError.Code);
        cell.Follow(View(2, N2), new Offset(1), Now, out FollowerStep step);
        Assert.Equal((ErrorCode.OutcomeUnknown, FollowerMove.Append), ((await waiting).Error.Code, step.Move));
        Assert.Contains("n2 leads it as of epoch 2", cell.Status.NotLeaderError.Detail, StringComparison.Ordinal);
        Assert.Equal((LeaderEpoch.None, new LeaderEpoch(2)), (cell.Status.LeadingEpoch, cell.Status.FollowedEpoch));
    }

    [Fact]
    public void A_follower_asks_nothing_while_its_log_is_cut()
    {
        cell.Follow(View(1, N2), Offset.Zero, Now, out _);
        Assert.Null(cell.NextFetch(N3, Offset.Zero, isStuck: false, isDamaged: false));
        cell.BeginTruncation();
        Assert.True(cell.Status.IsTruncating);
        Assert.Null(cell.NextFetch(N2, Offset.Zero, isStuck: false, isDamaged: false));
        cell.EndTruncation(Offset.Zero);
        Assert.Equal(Offset.Zero, cell.NextFetch(N2, Offset.Zero, isStuck: false, isDamaged: false)!.Value.FetchOffset);
    }

    private static PartitionView View(int epoch, NodeId leader) =>
        new(
            new LeaderEpoch(epoch),
            new PartitionEpoch(epoch),
            leader,
            [.. new[] { N1, N2, N3 }.Select(node => new ReplicaView(node, new BrokerEpoch(1), IsInSync: true, IsEligible: true))],
            2
        );

    private Task<PublishReceipt> Append(long end, Acks acks)
    {
        PublishOperation operation = PublishOperation.Rent(Batches.Of("a"), acks);
        operation.WaitsFor = new Offset(end);
        Task<PublishReceipt> answer = operation.AsValueTask().AsTask();
        List<PublishOperation> ordered = [operation];
        cell.Appended(new Offset(end), ordered, Now);
        Assert.Empty(ordered);
        return answer;
    }

    private ReplicaEffects Report(NodeId follower, long end) =>
        cell.Fetched(
            follower,
            new BrokerEpoch(1),
            new FetchPosition(new LeaderEpoch(1), new Offset(end), new LeaderEpoch(1), Offset.Zero, 1),
            Offset.Zero,
            Now,
            out _
        );

    /// <summary>A log of epoch 1 alone.</summary>
    private sealed class OneEpoch : IEpochHistory
    {
        public EpochEnd EndOffsetFor(LeaderEpoch epoch) => new(new LeaderEpoch(1), new Offset(2));

        public LeaderEpoch EpochAt(Offset offset) => new(1);
    }
}
