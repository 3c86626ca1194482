using GoQueue.Core;
using static GoQueue.Replication.Tests.Fixtures;

namespace GoQueue.Replication.Tests;

/// <summary>The conditions under which a commit confirms the leadership (ADR 0092).</summary>
public sealed class CommitProofTests
{
    private static readonly LeaderEpoch Epoch = new(1);
    private static readonly TimeSpan Earlier = Start - TimeSpan.FromTicks(1);

    [Fact]
    public void The_time_of_the_append_counts_and_not_that_of_a_delayed_fetch()
    {
        LeaderScene scene = new();
        scene.Append(1);
        scene.Now += TimeSpan.FromSeconds(1);
        scene.Append(1);
        scene.Fetch(N2, 7);
        Assert.False(scene.Proof.WasFollowedAfter(Epoch, Earlier));

        scene.Fetch(N3, 6);
        Assert.True(scene.Proof.WasFollowedAfter(Epoch, Earlier));
        Assert.False(scene.Proof.WasFollowedAfter(Epoch, Start));

        scene.Fetch(N3, 7);
        Assert.True(scene.Proof.WasFollowedAfter(Epoch, Start));
    }

    [Fact]
    public void A_replica_outside_the_ISR_must_have_the_record_too()
    {
        LeaderScene scene = new(view: View(1, 1, N1, [N1, N2], fenced: [N3]));
        scene.Append(1);
        scene.Fetch(N2, 6);

        Assert.Equal(6, scene.HighWatermark);
        Assert.False(scene.Proof.WasFollowedAfter(Epoch, Earlier));
    }

    [Fact]
    public void A_group_of_duplicates_appends_nothing_and_proves_nothing()
    {
        LeaderScene scene = Committed();
        scene.Now += TimeSpan.FromSeconds(1);
        scene.Append(0);

        Assert.False(scene.Proof.WasFollowedAfter(Epoch, Start));
    }

    [Fact]
    public void A_proof_ends_with_its_leader_epoch()
    {
        LeaderScene scene = Committed();
        Assert.False(scene.Proof.WasFollowedAfter(LeaderEpoch.Zero, Earlier));

        scene.Replica.Stop(scene.View);
        Assert.False(scene.Proof.WasFollowedAfter(Epoch, Earlier));

        scene.Replica.BecomeLeader(View(2, 2, N1, [N1, N2, N3]), new Offset(6), new Offset(6), Start);
        scene.Fetch(N2, 6, epoch: 2);
        scene.Fetch(N3, 6, epoch: 2);
        Assert.False(scene.Proof.WasFollowedAfter(new LeaderEpoch(2), Earlier));
    }

    private static LeaderScene Committed()
    {
        LeaderScene scene = new();
        scene.Append(1);
        scene.Fetch(N2, 6);
        scene.Fetch(N3, 6);
        Assert.True(scene.Proof.WasFollowedAfter(Epoch, Earlier));
        return scene;
    }
}
