using GoQueue.Broker.Tests.Controller;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.Tests.Controller.TestMembers;

namespace GoQueue.Broker.Tests.Health;

public sealed class WatchdogTests
{
    [Theory]
    [InlineData(1)] // the controller
    [InlineData(2)]
    public void A_node_with_a_hung_disk_withdraws_and_rejoins(int hung)
    {
        using TestMembers members = ThreeVoters();
        members[hung].Prober.Hold();

        members.Until(() => members[hung].Member.IsWithdrawn, 6000, "the node withdraws");
        Assert.Contains("disk", Assert.Single(members[hung].Member.Unavailability), StringComparison.Ordinal);
        members.Until(() => members.Requests(3).Health().NodeProblems.Count > 0, 2000, "another node reports the problem");
        Assert.Empty(members[3].Member.Unavailability);

        members[hung].Prober.Release();
        members.Until(() => !members[hung].Member.IsWithdrawn && !members.Broker(hung).IsFenced, 15_000, "the node rejoins");
        members.Until(() => members.Requests(3).Health().NodeProblems.Count == 0, 5000, "the report ends");
    }

    [Fact]
    public void A_node_whose_metadata_log_has_failed_withdraws_and_health_names_the_cause()
    {
        using TestMembers members = ThreeVoters();

        members[2].Metadata.HasFailed = true;

        members.Until(() => members[2].Member.IsWithdrawn, 2000, "the node withdraws");
        members.Until(() => members.Requests(3).Health().NodeProblems.Count > 0, 2000, "another node reports the problem");
        Assert.Contains("metadata log of node n2", Assert.Single(members.Requests(3).Health().NodeProblems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_whose_metadata_log_hangs_withdraws_and_rejoins_although_its_probe_succeeds()
    {
        using TestMembers members = ThreeVoters();

        members[2].Metadata.RunningTurn = 7;
        members.Until(() => members[2].Member.IsWithdrawn && members.Broker(2).IsFenced, 9000, "the node withdraws");

        members[2].Metadata.RunningTurn = 0;
        members.Until(() => !members[2].Member.IsWithdrawn && !members.Broker(2).IsFenced, 15_000, "the node rejoins");
    }

    [Fact]
    public void A_node_with_one_hung_partition_write_withdraws_and_rejoins_although_its_probe_succeeds()
    {
        using TestMembers members = ThreeVoters();

        members[2].Committers.OldestRunningTurn = 7;
        members.Until(() => members[2].Member.IsWithdrawn && members.Broker(2).IsFenced, 10_000, "the node withdraws");

        members[2].Committers.OldestRunningTurn = 0;
        members.Until(() => !members[2].Member.IsWithdrawn && !members.Broker(2).IsFenced, 15_000, "the node rejoins");
    }

    [Fact]
    public void A_node_with_one_hung_read_withdraws_and_rejoins_although_its_probe_succeeds()
    {
        using TestMembers members = ThreeVoters();

        members[2].Readers.OldestRunningRead = 7;
        members.Until(() => members[2].Member.IsWithdrawn && members.Broker(2).IsFenced, 9000, "the node withdraws");

        members[2].Readers.OldestRunningRead = 0;
        members.Until(() => !members[2].Member.IsWithdrawn && !members.Broker(2).IsFenced, 15_000, "the node rejoins");
    }

    [Fact]
    public void A_slow_turn_extends_the_probe_to_the_directory_of_the_partitions()
    {
        using TestMembers members = ThreeVoters();
        ILogDirectory partitions = members[2].Disk.Root.Subdirectory("partitions");
        partitions.Create("disk-probe").Dispose(); // left by a crash

        members[2].Committers.OldestRunningTurn = 7;

        members.Until(() => !partitions.Exists("disk-probe"), 3000, "the probe uses the file and deletes it");
    }

    [Fact]
    public void A_leader_with_a_hung_disk_is_replaced()
    {
        using TestMembers members = ThreeVoters();
        TopicImage topic = members.Create(Nodes(2, 3, 1));
        members[2].Prober.Hold();

        members.Until(() => members.Topic(topic).Partitions[0].Leader == Node(3), 7000, "another replica leads");

        Assert.Equal(Nodes(3, 1), members.Topic(topic).Partitions[0].InSync);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_without_the_controller_is_left_behind_only_if_another_node_has_it(bool hasQuorum)
    {
        using TestMembers members = ThreeVoters();
        foreach (int node in hasQuorum ? [2] : (int[])[1, 2, 3])
        {
            (members[node].Metadata.IsCutOff, members[node].Metadata.KnowsLeader) = (true, false);
        }

        members[2].Port.Observers.ForEach(static observe => observe(new(Node(1), Guid.Empty, Core.Peers.PeerLinkState.Silent)));

        members.Until(
            () => members[2].Member.Unavailability.Any(static why => why.Contains("no controller", StringComparison.Ordinal)),
            8000,
            "the node reports its isolation"
        );
        Assert.Equal((hasQuorum, false), (members[2].Member.IsLeftBehind, members[3].Member.IsLeftBehind));

        (members[2].Metadata.IsCutOff, members[2].Metadata.KnowsLeader) = (false, true);
        members.Until(() => !members[2].Member.IsLeftBehind, 1000, "the node accepts clients again");
    }

    [Fact]
    public void An_isolated_node_is_unavailable()
    {
        using TestMembers members = ThreeVoters();
        Assert.Empty(members[2].Member.Unavailability);
        members.Kill(2, isNoticed: false); // only cuts its links
        members.Until(() => members[2].Member.Unavailability.Any(), 8000, "the node reports its isolation");
        Assert.Contains(members[2].Member.Unavailability, static why => why.Contains("no controller responds", StringComparison.Ordinal));
    }

    [Fact]
    public void No_node_withdraws_while_all_disks_hang_but_all_report_it()
    {
        using TestMembers members = ThreeVoters();
        int[] all = [1, 2, 3];
        Array.ForEach(all, node => members[node].Prober.Hold());

        members.Until(
            () =>
            {
                Assert.All(all, node => Assert.False(members[node].Member.IsWithdrawn || members.Broker(node).IsFenced));
                return all.All(node => members[node].Member.Unavailability.Count > 0);
            },
            15_000,
            "every node is unavailable"
        );
    }

    private static TestMembers ThreeVoters()
    {
        TestMembers members = Of(3);
        members.Metadata.Members.AddRange(
            members.Image.Brokers.Select(static broker => new QuorumMember(broker.Node, broker.Incarnation, "host", 7000))
        );
        return members;
    }
}
