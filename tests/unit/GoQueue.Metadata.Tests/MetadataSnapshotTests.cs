using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class MetadataSnapshotTests
{
    [Fact]
    public void A_restored_state_is_the_one_that_was_saved()
    {
        MetadataState state = SampleState();

        MetadataState restored = MetadataState.ReadSnapshot(state.Snapshot()).Value;

        Assert.Equal(state.Image.ToText(), restored.Image.ToText());
        Assert.Equal(
            (state.Image.Version, "cluster-A", new ProducerId(1000)),
            (restored.Image.Version, restored.Image.ClusterId, restored.Image.NextProducerId)
        );
        Assert.Equal(state.Digest, restored.Digest);
        Assert.True(restored.Apply(Create(77, "ORDERS.V1"), 1000).IsRefused);
    }

    [Fact]
    public void The_golden_snapshot_of_version_1_still_reads()
    {
        MetadataState read = MetadataState.ReadSnapshot(Golden("metadata-snapshot-v1.hex")).Value;
        MetadataState made = SampleState();

        Assert.Equal(made.Image.Topics.Select(topic => topic.ToText()), read.Image.Topics.Select(topic => topic.ToText()));
        Assert.Equal(
            (made.Image.Version, made.Image.ClusterId, made.Image.NextProducerId),
            (read.Image.Version, read.Image.ClusterId, read.Image.NextProducerId)
        );
        Assert.True(read.Image.IsDeleted(Id(3)));
        Assert.Equal(read.Snapshot(), MetadataState.ReadSnapshot(read.Snapshot()).Value.Snapshot());
    }

    /// <summary>What the program before consumer groups wrote, and what is written as long as the cluster has nodes with it.</summary>
    [Fact]
    public void The_golden_snapshot_of_version_2_still_reads_and_is_written_in_a_cluster_of_its_level()
    {
        MetadataState read = MetadataState.ReadSnapshot(Golden("metadata-snapshot-v2.hex")).Value;

        Assert.Equal(Convert.ToHexStringLower(Golden("metadata-snapshot-v2.hex")), Convert.ToHexStringLower(read.Snapshot()));

        Assert.Equal(ClusterState().Image.ToText(), read.Image.ToText());
        Assert.Equal(ClusterState().Digest, read.Digest);
    }

    /// <summary>What the program before timestamps had settings wrote.</summary>
    [Fact]
    public void The_golden_snapshot_of_version_3_still_reads() =>
        Assert.Equal(StateWithGroups().Image.ToText(), MetadataState.ReadSnapshot(Golden("metadata-snapshot-v3.hex")).Value.Image.ToText());

    /// <summary>What the program before parents of partitions wrote.</summary>
    [Fact]
    public void The_golden_snapshot_of_version_4_still_reads() =>
        Assert.Equal(StateWithGroups().Image.ToText(), MetadataState.ReadSnapshot(Golden("metadata-snapshot-v4.hex")).Value.Image.ToText());

    /// <summary>Made from docs/internals/formats/metadata-snapshot.md by a separate encoder.</summary>
    [Fact]
    public void The_golden_snapshot_of_version_5_reads_and_writes_the_same()
    {
        byte[] golden = Golden("metadata-snapshot-v5.hex");

        Assert.Equal(Convert.ToHexStringLower(golden), Convert.ToHexStringLower(StateWithAccess().Snapshot()));
        Assert.Equal(golden, MetadataState.ReadSnapshot(golden).Value.Snapshot());
        Assert.Equal(StateWithAccess().Image.ToText(), MetadataState.ReadSnapshot(golden).Value.Image.ToText());
    }

    [Fact]
    public void A_cluster_at_level_2_writes_version_7_which_ends_with_the_level()
    {
        MetadataState state = MetadataState.ReadSnapshot(Golden("metadata-snapshot-v5.hex")).Value;
        state.Apply(new RaiseLevelCommand(2), state.Image.Version);

        byte[] snapshot = state.Snapshot();
        MetadataState read = MetadataState.ReadSnapshot(snapshot).Value;

        Assert.Equal((7, 2, 2), (snapshot[3], snapshot[^1], read.Image.Level));
        Assert.Equal(state.Image.ToText(), read.Image.ToText());
        Assert.Equal(snapshot, read.Snapshot());
    }

    [Theory]
    [InlineData(FormatLevel.Four, 7)]
    [InlineData(FormatLevel.Five, 8)]
    public void Level_5_has_a_version_that_older_programs_reject_before_they_read_a_field(byte level, byte version)
    {
        MetadataState state = MetadataState.ReadSnapshot(Golden("metadata-snapshot-v5.hex")).Value;
        state.Apply(new RaiseLevelCommand(level), state.Image.Version);

        byte[] snapshot = state.Snapshot();

        Assert.Equal((version, level), (snapshot[3], MetadataState.ReadSnapshot(snapshot).Value.Image.Level));
    }

    [Theory]
    [InlineData(FormatLevel.Four, 0, ErrorCode.CorruptLog)]
    [InlineData(FormatLevel.Newest + 1, 0, ErrorCode.UnsupportedBatchVersion)]
    [InlineData(FormatLevel.Newest + 1, 0xFF, ErrorCode.UnsupportedBatchVersion)]
    public void Version_8_with_another_level_is_rejected_whatever_follows_the_level(byte level, byte next, ErrorCode expected)
    {
        byte[] snapshot = new MetadataState().Snapshot();
        (snapshot[8], snapshot[9]) = (level, next);
        BinaryPrimitives.WriteUInt32BigEndian(snapshot.AsSpan(4), Crc32C.Compute(snapshot.AsSpan(8)));

        Assert.Equal(expected, MetadataState.ReadSnapshot(snapshot).Error.Code);
    }

    [Fact]
    public void Replay_from_any_snapshot_ends_in_the_same_digest()
    {
        IReadOnlyList<MetadataCommand> commands = RandomCommands(seed: 5, count: 600);
        uint expected = StateAfter(commands).Digest;
        for (int cut = 0; cut <= commands.Count; cut += 50)
        {
            MetadataState state = MetadataState.ReadSnapshot(StateAfter([.. commands.Take(cut)]).Snapshot()).Value;
            for (int i = cut; i < commands.Count; i++)
            {
                state.Apply(commands[i], i);
            }

            Assert.Equal(expected, state.Digest);
        }
    }

    [Fact]
    public void Two_nodes_that_apply_the_same_encoded_log_agree_on_outcomes_and_digest()
    {
        MetadataState one = new();
        MetadataState other = new();
        IReadOnlyList<MetadataCommand> commands = RandomCommands(seed: 11, count: 2000);
        int refused = 0;
        for (int i = 0; i < commands.Count; i++)
        {
            MetadataOutcome first = one.Apply(commands[i], i);
            MetadataOutcome second = other.Apply(MetadataCommandCodec.Decode(Encoded(commands[i])).Value, i);
            Assert.Equal((first.GetType(), first.Error), (second.GetType(), second.Error));
            refused += first.IsRefused ? 1 : 0;
        }

        Assert.Equal(one.Digest, other.Digest);
        Assert.InRange(refused, 100, 1900);
    }

    [Fact]
    public void Every_shortening_and_every_flipped_bit_is_refused()
    {
        byte[] snapshot = SampleState().Snapshot();
        for (int length = 0; length < snapshot.Length; length++)
        {
            Assert.False(MetadataState.ReadSnapshot(snapshot.AsSpan(0, length)).IsOk);
        }

        for (int bit = 0; bit < snapshot.Length * 8; bit++)
        {
            byte[] damaged = [.. snapshot];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.False(MetadataState.ReadSnapshot(damaged).IsOk);
        }
    }

    [Fact]
    public void A_newer_format_is_refused_by_name()
    {
        byte[] snapshot = SampleState().Snapshot();
        snapshot[3] = 9;

        Error error = MetadataState.ReadSnapshot(snapshot).Error;

        Assert.Equal(ErrorCode.UnsupportedBatchVersion, error.Code);
        Assert.Contains("format version 9", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Scaled")]
    public void A_damaged_snapshot_with_a_good_checksum_is_refused_or_canonical()
    {
        Random random = new(20261121);
        byte[] snapshot = StateWithAccess().Snapshot();
        int accepted = 0;
        for (int i = 0; i < Iterations.Of(20_000); i++)
        {
            byte[] damaged = [.. snapshot];
            damaged[random.Next(8, damaged.Length)] = (byte)random.Next(256);
            BinaryPrimitives.WriteUInt32BigEndian(damaged.AsSpan(4), Crc32C.Compute(damaged.AsSpan(8)));
            Result<MetadataState> result = MetadataState.ReadSnapshot(damaged);
            if (result.IsOk)
            {
                accepted++;
                Assert.Equal(damaged, result.Value.Snapshot());
            }
        }

        Assert.InRange(accepted, 1, Iterations.Of(20_000) - 1);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void Ten_thousand_topics_are_saved_and_restored()
    {
        MetadataState state = StateAfter([.. Enumerable.Range(1, 10_000).Select(i => Create(i))]);
        byte[] snapshot = state.Snapshot();

        Assert.InRange(snapshot.Length, 1, 3_000_000);
        Assert.Equal(snapshot, MetadataState.ReadSnapshot(snapshot).Value.Snapshot());
    }

    /// <summary>Two brokers, a topic of two replicas whose leader changed by force, one that moves, one deleted.</summary>
    private static MetadataState ClusterState()
    {
        NodeId n1 = new("n1");
        NodeId n2 = new("n2");
        MetadataState state = StateAfter(
            new FormClusterCommand("cluster-A"),
            new RegisterBrokerCommand(n1, new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), Endpoints("one", 7000), "rack-a", BrokerEpoch.None),
            new RegisterBrokerCommand(n2, new Guid(2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), Endpoints("two", 7000), null, BrokerEpoch.None),
            new AlterBrokerCommand(n1, new BrokerEpoch(2), BrokerChange.Unfence),
            new AlterBrokerCommand(n2, new BrokerEpoch(3), BrokerChange.Unfence),
            new AlterBrokerCommand(n2, BrokerEpoch.None, BrokerChange.Drain),
            new CreateTopicCommand(
                Id(1),
                "a",
                TopicSettings.Default with
                {
                    ReplicationFactor = 2,
                    UncleanLeaderElection = true,
                },
                PartitionLayout.Equal([NodeList.Of(n1, n2), NodeList.Of(n2)]),
                Created
            ),
            new AlterPartitionsCommand([
                new PartitionChange
                {
                    Partition = new(Id(1), new(0)),
                    Expected = new(0),
                    Leader = n1,
                    InSync = NodeList.Of(n1),
                },
            ]),
            new AlterPartitionsCommand([
                new PartitionChange
                {
                    Partition = new(Id(1), new(0)),
                    Expected = new(1),
                    Leader = n2,
                    InSync = NodeList.Of(n2),
                    Election = ElectionKind.Unclean,
                    AtRisk = new(new Offset(5), new Offset(9)),
                },
                new PartitionChange
                {
                    Partition = new(Id(1), new(1)),
                    Expected = new(0),
                    Leader = n2,
                    InSync = NodeList.Of(n2),
                    Assignment = new(NodeList.Of(n1, n2), NodeList.Of(n1), NodeList.Of(n2)),
                },
            ]),
            new SetReassignmentRateCommand(1 << 20),
            new CreateTopicCommand(Id(2), "b", TopicSettings.Default, PartitionLayout.Equal(1, n1), Created),
            new DeleteTopicCommand(Id(2)),
            new AlterPartitionsCommand([
                new PartitionChange
                {
                    Partition = new(Id(1), new(0)),
                    Expected = new(2),
                    Leader = null,
                    InSync = NodeList.Of(n2),
                },
            ])
        );
        return state;
    }

    /// <summary>
    /// The same with a group in which one partition is on its way from one member to another, and a paused one without members.
    /// </summary>
    private static MetadataState StateWithGroups()
    {
        MetadataState state = ClusterState();
        MetadataCommand[] commands =
        [
            new CreateGroupCommand(Group(1), "billing", GroupType.Exclusive, Assignor.Sticky, GroupStart.Earliest, Created),
            new RebalanceGroupCommand(
                Group(1),
                14,
                Created,
                "member m-1 joined",
                [],
                [Member(Group(1), 1, "a"), Member(Group(1), 2, "a") with { InstanceId = "worker-2" }],
                [new(Id(1), "a", 2, [new(0, 1), new(1, 1)])]
            ),
            new RebalanceGroupCommand(
                Group(1),
                15,
                new UnixMillis(Created.Value + 7),
                string.Empty,
                [],
                [],
                [new(Id(1), "a", 2, [new(1, OwnerChange.Revoke)])]
            ),
            new CreateGroupCommand(Group(2), "jobs", GroupType.Shared, Assignor.RoundRobin, GroupStart.Latest, Created),
            new AlterGroupCommand(Group(2), GroupChange.Pause, Created),
        ];
        for (int i = 0; i < commands.Length; i++)
        {
            Assert.Null(state.Apply(commands[i], 13 + i).Error);
        }

        return state;
    }

    /// <summary>
    /// Besides, an idle transactional id, an open transaction, one being committed, one whose producer id is used up, and settings of
    /// nodes.
    /// </summary>
    private static MetadataState StateWithTransactions()
    {
        MetadataState state = StateWithGroups();
        UnixMillis later = new(Created.Value + 9);
        AlterTransactionsCommand[] commands =
        [
            new(
                [
                    new TransactionChange.Begin("billing-1", 60_000, true, "10.0.0.7"), // producer id 0, and so on
                    new TransactionChange.Begin("idle", 1000, false, string.Empty),
                    new TransactionChange.Begin("open", 900_000, false, string.Empty),
                    new TransactionChange.Begin("used up", 2000, true, string.Empty),
                ],
                Created
            ),
            new(
                [
                    new TransactionChange.Register(Txn(0, 0), [new(Id(1), new(0)), new(Id(1), new(1))]),
                    new TransactionChange.Register(Txn(2, 0), [new(Id(1), new(1))]),
                    new TransactionChange.RecordHeartbeat(Txn(2, 0)),
                    new TransactionChange.End(Txn(0, 0), TransactionEnd.Committed),
                    new TransactionChange.End(Txn(1, 0), TransactionEnd.Aborted),
                ],
                later
            ),
            .. Enumerable
                .Range(0, 33)
                .Select(i => new AlterTransactionsCommand(
                    [
                        .. Enumerable
                            .Range(i * 1000, Math.Min(1000, short.MaxValue - 1 - (i * 1000)))
                            .Select(epoch => new TransactionChange.End(Txn(3, (short)epoch), TransactionEnd.Aborted)),
                    ],
                    Created
                )),
            new(
                [
                    new TransactionChange.Register(Txn(3, short.MaxValue - 1), [new(Id(2), new(7))]),
                    new TransactionChange.End(Txn(3, short.MaxValue - 1), TransactionEnd.Cancelled),
                ],
                later
            ),
        ];
        for (int i = 0; i < commands.Length; i++)
        {
            Assert.All(Assert.IsType<MetadataOutcome.TransactionsAltered>(state.Apply(commands[i], 18 + i)).Results, result =>
                Assert.Equal(default, result.Error)
            );
        }

        Assert.Null(state.Apply(new AlterSettingsCommand(null, [new("log-level", "debug")]), 18 + commands.Length).Error);
        Assert.Null(
            state
                .Apply(
                    new AlterSettingsCommand(new NodeId("n2"), [new("http.idle-timeout", "1m"), new("log-level", "trace")]),
                    19 + commands.Length
                )
                .Error
        );
        return state;
    }

    /// <summary>
    /// Besides, a subject with settings, a deleted version and a schema that references another one, which two subjects share.
    /// </summary>
    private static MetadataState StateWithSchemas()
    {
        MetadataState state = StateWithTransactions();
        long position = state.Image.Version + 100;
        MetadataCommand[] commands =
        [
            Register("money", 0, 1, "\"long\""),
            Register("orders-value", 0, 2, "\"int\""),
            new SetSchemaSettingCommand("orders-value", SchemaSetting.Compatibility, (int)CompatibilityLevel.Full, IsForced: false),
            Register("orders-value", position + 3, 3, "\"ü\"") with
            {
                References = [new SchemaReference("shop.Money", "money", 1)],
            },
            new DeleteSchemasCommand("orders-value", 1, IsPermanent: false),
            Register("prices", 0, 1, "\"long\""),
            new SetSchemaSettingCommand(string.Empty, SchemaSetting.Mode, (int)SchemaMode.ReadOnly, IsForced: false),
        ];
        for (int i = 0; i < commands.Length; i++)
        {
            Assert.Null(state.Apply(commands[i], position + i).Error);
        }

        return state;

        static RegisterSchemaCommand Register(string subject, long revision, int number, string text) =>
            new(subject, revision, new Guid(number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), SchemaType.Avro, text, []);
    }

    /// <summary>Besides, a tenant, a key and a rule.</summary>
    private static MetadataState StateWithAccess()
    {
        MetadataState state = StateWithSchemas();
        Assert.Null(state.Apply(new AlterTenantCommand(new TenantChange.Create("acme", Created)), state.Image.Version + 50).Error);
        Assert.Null(
            state
                .Apply(
                    new AlterAccessCommand(
                        [
                            new AccessChange.AddKey(Key("Ab3dEf9hIj2L", "José", "admin")),
                            new AccessChange.AddRule(new AccessRule { Subject = AccessSubject.User("bob"), GrantedRole = "dev" }),
                            new AccessChange.AddRule(
                                new AccessRule
                                {
                                    Subject = AccessSubject.Everyone,
                                    Actions = AccessActions.Describe,
                                    Resource = ResourceKind.Cluster,
                                    IsPrefix = true,
                                }
                            ),
                            new AccessChange.RemoveRule(1),
                        ],
                        MayLeaveNoAdmin: false
                    ),
                    state.Image.Version + 49
                )
                .Error
        );
        return state;
    }

    private static MetadataState SampleState() =>
        StateAfter([.. EveryCommand.Take(3), Create(2, "Zeta", partitions: 1), Create(3), new DeleteTopicCommand(Id(3))]);

    private static List<MetadataCommand> RandomCommands(int seed, int count)
    {
        Random random = new(seed);
        List<MetadataCommand> commands = [];
        for (int i = 0; i < count; i++)
        {
            int topic = random.Next(1, 40);
            string name = random.Next(2) == 0 ? $"topic-{topic}" : $"TOPIC-{topic}";
            commands.Add(
                random.Next(10) switch
                {
                    < 5 => Create(random.Next(1, 60), name, random.Next(1, 5)),
                    5 or 6 => new DeleteTopicCommand(Id(random.Next(1, 60))),
                    7 or 8 => new AlterTopicCommand(
                        Id(random.Next(1, 60)),
                        TopicSettings.Default with
                        {
                            RetentionMillis = 1000 + i,
                        },
                        random.Next(1, i + 2)
                    ),
                    _ => new AllocateProducerIdsCommand(random.Next(1, 100)),
                }
            );
        }

        return commands;
    }
}
