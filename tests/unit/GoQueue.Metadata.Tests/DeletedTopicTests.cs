using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Tests.Cluster;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>ADR 0044: topics that were deleted and can be restored.</summary>
public sealed class DeletedTopicTests
{
    private static readonly UnixMillis until = new(Created.Value + 86_400_000);

    [Fact]
    public void A_deleted_topic_frees_its_name_and_comes_back_as_it_was()
    {
        MetadataState state = StateAfter(Create(1, "orders"), Delete(1));
        Assert.Equal((0, 0, 1), (state.Image.TopicCount, state.Image.PartitionCount, state.Image.DeletedTopics.Count));
        Assert.True(state.Image.IsDeleted(Id(1)));
        Assert.False(state.Image.IsRemoved(Id(1)));
        Assert.Equal([Id(1)], state.Image.TopicsDeletedSince(1));
        Assert.Null(state.Apply(Create(2, "ORDERS"), 2).Error);

        Assert.Equal(ErrorCode.TopicAlreadyExists, state.Apply(Restore(1, "orders"), 3).Error?.Code);
        MetadataOutcome.TopicRestored back = Assert.IsType<MetadataOutcome.TopicRestored>(state.Apply(Restore(1, "orders-old"), 4));

        Assert.Equal(("orders-old", 3), (back.Topic.Name, back.Topic.Partitions.Count));
        Assert.All(back.Topic.Partitions, partition => Assert.Equal((Node, new LeaderEpoch(2)), (partition.Leader, partition.LeaderEpoch)));
        Assert.Equal(ErrorCode.UnknownTopic, state.Apply(Restore(1, "again"), 5).Error?.Code);
        Assert.Equal([Id(1)], state.Image.TopicsChangedSince(4).Select(topic => topic.Id));
        Assert.False(state.Image.IsDeleted(Id(1)));
    }

    [Fact]
    public void A_deleted_topic_goes_for_good_when_it_is_deleted_again()
    {
        MetadataState state = StateAfter(Create(1, "orders"), Delete(1));

        Assert.Equal(ErrorCode.UnknownTopic, state.Apply(Delete(1), 2).Error?.Code);
        Assert.Null(state.Apply(new DeleteTopicCommand(Id(1)), 3).Error);

        Assert.True(state.Image.IsRemoved(Id(1)));
        Assert.Equal([Id(1)], state.Image.TopicsDeletedSince(3));
        Assert.Equal(ErrorCode.UnknownTopic, state.Apply(Restore(1, "orders"), 4).Error?.Code);
        Assert.Equal(ErrorCode.TopicAlreadyExists, state.Apply(Create(1, "orders"), 5).Error?.Code);
    }

    [Fact]
    public void The_topic_deleted_first_makes_room_for_more()
    {
        MetadataState state = new();
        for (int i = 0; i <= DeletedTopics.MaxCount; i++)
        {
            state.Apply(Create(i + 1, partitions: 1), 2 * i);
            state.Apply(Delete(i + 1), (2 * i) + 1);
        }

        Assert.Equal(DeletedTopics.MaxCount, state.Image.DeletedTopics.Count);
        Assert.True(state.Image.IsRemoved(Id(1)));
        Assert.False(state.Image.IsRemoved(Id(2)));
    }

    /// <summary>
    /// While a topic is deleted nothing is written to it, so who had everything keeps its place: also through restarts and crashes, as long
    /// as the disk is the same.
    /// </summary>
    [Fact]
    public void Restarts_take_no_replica_of_a_deleted_topic_and_another_disk_does()
    {
        TestCluster cluster = TestCluster.Of(3);
        cluster.Create(1, TestCluster.Nodes(0, 1, 2), minInSync: 2, TopicFlushMode.None);
        cluster.Apply<MetadataOutcome.TopicDeleted>(Delete(1));
        cluster.Die(1);
        cluster.ComeBack(1); // its process was there when the topic was deleted, and may have crashed in the middle of that
        cluster.Die(1);
        cluster.ComeBack(1);
        cluster.Die(2);
        cluster.ComeBack(2, isClean: true);
        cluster.Die(2);
        cluster.ComeBack(2); // this one was not
        Assert.Equal(TestCluster.Nodes(0, 2), Assert.Single(Kept(cluster).Topic.Partitions).InSync);
        cluster.Die(0);
        cluster.ComeBack(0, disk: 7);
        Assert.Equal(TestCluster.Nodes(2), Assert.Single(Kept(cluster).Topic.Partitions).InSync);

        cluster.Apply<MetadataOutcome.TopicRestored>(Restore(1, "topic-00001"));
        cluster.Settle(); // the replica has restarted, so the controller elects it
        Assert.Equal((TestCluster.Node(2), TestCluster.Nodes(2)), (cluster.Partition().Leader, cluster.Partition().InSync));
    }

    [Fact]
    public void A_restored_topic_waits_for_a_broker_that_has_everything()
    {
        TestCluster cluster = TestCluster.Of(2);
        cluster.Create(1, TestCluster.Nodes(0), minInSync: 1);
        cluster.Apply<MetadataOutcome.TopicDeleted>(Delete(1));
        cluster.Die(0);
        cluster.Apply<MetadataOutcome.TopicRestored>(Restore(1, "topic-00001"));
        Assert.Null(cluster.Partition().Leader);

        cluster.ComeBack(0);

        Assert.Equal(TestCluster.Node(0), cluster.Partition().Leader);
    }

    [Fact]
    public void A_broker_that_leaves_takes_its_copies_along()
    {
        TestCluster cluster = TestCluster.Of(2);
        cluster.Create(1, TestCluster.Nodes(0, 1), minInSync: 1);
        cluster.Create(2, TestCluster.Nodes(1), minInSync: 1);
        cluster.Apply<MetadataOutcome.TopicDeleted>(Delete(1));
        cluster.Apply<MetadataOutcome.TopicDeleted>(Delete(2));
        cluster.Die(1);

        cluster.Apply<MetadataOutcome.BrokerUnregistered>(new UnregisterBrokerCommand(TestCluster.Node(1), cluster.Epoch(1)));

        Assert.Equal(TestCluster.Nodes(0), Assert.Single(Kept(cluster).Topic.Partitions).Replicas);
        Assert.True(cluster.Image.IsRemoved(Id(2)));
        Assert.Equal(cluster.State.Digest, MetadataState.ReadSnapshot(cluster.State.Snapshot()).Value.Digest);
    }

    [Fact]
    public void With_a_tenant_go_its_deleted_topics_and_nobody_elses()
    {
        MetadataState state = StateAfter(
            new AlterTenantCommand(new TenantChange.Create("acme", Created)),
            Create(1, "acme/orders"),
            Create(2, "orders"),
            Delete(1),
            Delete(2)
        );

        Assert.Null(state.Apply(new AlterTenantCommand(new TenantChange.Delete("acme")), 5).Error);

        Assert.Equal((true, false), (state.Image.IsRemoved(Id(1)), state.Image.IsRemoved(Id(2))));
    }

    /// <summary>T5: all or nothing, also in a partition that was deleted when the transaction ended.</summary>
    [Theory]
    [InlineData(TransactionEnd.Committed, false)]
    [InlineData(TransactionEnd.Committed, true)]
    [InlineData(TransactionEnd.Aborted, true)]
    public void A_restored_partition_is_told_how_transactions_ended_meanwhile(TransactionEnd how, bool goesOn)
    {
        MetadataState state = StateAfter(
            Create(1, "orders"),
            Create(2, "bills"),
            Change(new TransactionChange.Begin("t", 60_000, true, string.Empty))
        );
        TopicPartition orders = new(Id(1), new(0));
        TopicPartition bills = new(Id(2), new(0));
        Apply(new TransactionChange.Register(Txn(0, 0), [orders, bills]));
        Assert.Null(state.Apply(Delete(1), state.Image.Version + 10).Error);
        Apply(new TransactionChange.End(Txn(0, 0), how) { KeepsPartitions = goesOn });
        Apply(new TransactionChange.Complete(Txn(0, 1)));

        Assert.Equal(
            [new MissedMarker(orders, Txn(0, 1), how == TransactionEnd.Committed, false)],
            state.Image.DeletedTopics.MissedMarkers
        );
        Assert.True(state.Image.Transactions.TryGet("t", out TransactionImage? next));
        Assert.Equal(goesOn ? [bills] : [], next.Partitions);

        TopicImage back = Assert.IsType<MetadataOutcome.TopicRestored>(state.Apply(Restore(1, "orders"), state.Image.Version + 20)).Topic;
        Assert.Single(state.Image.DeletedTopics.MissedMarkers);
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            state.Apply(new ForgetMissedMarkersCommand(Id(1), back.Version - 1), back.Version + 1).Error?.Code
        );
        Assert.Null(state.Apply(new ForgetMissedMarkersCommand(Id(1), back.Version), back.Version + 2).Error);
        Assert.Empty(state.Image.DeletedTopics.MissedMarkers);

        void Apply(TransactionChange change) =>
            Assert.True(
                Assert
                    .IsType<MetadataOutcome.TransactionsAltered>(state.Apply(Change(change), state.Image.Version + 1))
                    .Results.Single()
                    .IsOk
            );
    }

    [Theory]
    [InlineData(0, 900, 500, 900)] // never deleted
    [InlineData(300, 900, 500, 600)] // what is too old now was published before the topic was back
    [InlineData(300, 1600, 500, 1600)] // and now after that
    public void Messages_do_not_get_older_while_their_topic_is_deleted(long paused, long now, long retention, long expected) =>
        Assert.Equal(new UnixMillis(expected), new RetentionPause(paused, new UnixMillis(1000)).TimeFor(new UnixMillis(now), retention));

    /// <summary>Made from docs/internals/formats/metadata-snapshot.md by a separate encoder.</summary>
    [Fact]
    public void The_golden_snapshot_with_deleted_topics_reads_and_writes_the_same()
    {
        MetadataState state = LevelOneStateAfter(
            Create(1, "a", partitions: 1),
            Create(2, "b", partitions: 1),
            Change(new TransactionChange.Begin("late", 60_000, true, string.Empty)),
            Change(new TransactionChange.Register(Txn(0, 0), [new(Id(1), new(0))])),
            Change(new TransactionChange.End(Txn(0, 0), TransactionEnd.Committed)),
            new DeleteTopicCommand(Id(1)) { At = new(Created.Value + 10), KeptUntil = new(Created.Value + 20) },
            Change(new TransactionChange.Complete(Txn(0, 1))),
            new DeleteTopicCommand(Id(2)) { At = new(Created.Value + 11), KeptUntil = new(Created.Value + 20) },
            new RestoreTopicCommand(Id(2), "c", new(Created.Value + 15))
        );
        byte[] golden = Golden("metadata-deleted-topics.hex");

        Assert.Equal(Convert.ToHexStringLower(golden), Convert.ToHexStringLower(state.Snapshot()));
        Assert.Equal(golden, MetadataState.ReadSnapshot(golden).Value.Snapshot());
        Assert.Equal(state.Image.ToText(), MetadataState.ReadSnapshot(golden).Value.Image.ToText());
    }

    private static DeletedTopic Kept(TestCluster cluster) => Assert.Single(cluster.Image.DeletedTopics.All);

    private static DeleteTopicCommand Delete(int topic) => new(Id(topic)) { At = Created, KeptUntil = until };

    private static RestoreTopicCommand Restore(int topic, string name) => new(Id(topic), name, new UnixMillis(Created.Value + 1000));

    private static AlterTransactionsCommand Change(TransactionChange change) => new([change], new UnixMillis(Created.Value + 9));
}
