using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Fuzz.Targets;

/// <summary>Metadata commands: refused, or applied without a throw and canonical when valid.</summary>
internal sealed class MetadataCommandTarget : IFuzzTarget
{
    public string Name => "metadata-command";

    public IEnumerable<byte[]> Seeds { get; } = [.. SeedCommands.All.Select(SeedCommands.Encode)];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (!MetadataCommandCodec.Decode(input).TryGet(out MetadataCommand? command, out Error error))
        {
            Invariant.Check(
                error.Code is ErrorCode.CorruptLog or ErrorCode.UnsupportedBatchVersion,
                "a command is refused for damage or age only"
            );
            return;
        }

        MetadataState state = SeedCommands.State();
        MetadataOutcome outcome = state.Apply(command, 100);
        Invariant.Check(MetadataState.ReadSnapshot(SeedCommands.Snapshot(state)).IsOk, "every state can be restored");
        if (command.Validate() is null)
        {
            Invariant.Check(input.SequenceEqual(SeedCommands.Encode(command)), "what is read is written back the same");
        }
        else
        {
            Invariant.Check(outcome.IsRefused, "a command that makes no sense is refused");
        }
    }
}

/// <summary>Metadata snapshots, as given and with the checksum made right: refused, or canonical.</summary>
internal sealed class MetadataSnapshotTarget : IFuzzTarget
{
    private static readonly byte[] Head = SeedCommands.Snapshot(new MetadataState())[..4]; // magic, kind and the newest version

    public string Name => "metadata-snapshot";

    public IEnumerable<byte[]> Seeds { get; } = [SeedCommands.Snapshot(new MetadataState()), SeedCommands.Snapshot(SeedCommands.State())];

    public void Run(ReadOnlySpan<byte> input)
    {
        Check(input);
        if (input.Length >= 8)
        {
            byte[] repaired = input.ToArray();
            Head.CopyTo(repaired, 0);
            BinaryPrimitives.WriteUInt32BigEndian(repaired.AsSpan(4), Crc32C.Compute(repaired.AsSpan(8)));
            Check(repaired);
        }
    }

    private static void Check(ReadOnlySpan<byte> input)
    {
        if (MetadataState.ReadSnapshot(input).TryGet(out MetadataState? state, out _))
        {
            Invariant.Check(
                !input.StartsWith(Head) || input.SequenceEqual(SeedCommands.Snapshot(state)),
                "what is read of the newest version is written back the same"
            );
        }
    }
}

/// <summary>Commands to begin from, one of each type.</summary>
internal static class SeedCommands
{
    public static IReadOnlyList<MetadataCommand> All { get; } =
    [
        new FormClusterCommand("cluster-A"),
        new AllocateProducerIdsCommand(1000),
        new CreateTopicCommand(Id(1), "orders", TopicSettings.Default, PartitionLayout.Equal(3, new NodeId("node-1")), new UnixMillis(1)),
        new CreateTopicCommand(Id(2), "Payments.v1", TopicSettings.Default, PartitionLayout.Equal(1, new NodeId("n")), new UnixMillis(2)),
        new AlterTopicCommand(Id(1), TopicSettings.Default with { RetentionMillis = -1 }, 3),
        new DeleteTopicCommand(Id(2)),
        new RegisterBrokerCommand(
            new NodeId("node-1"),
            new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11),
            new(new("a", 1), new("b", 2), new("c", 3)),
            "rack",
            new BrokerEpoch(0)
        ),
        new AlterBrokerCommand(new NodeId("node-1"), new BrokerEpoch(7), BrokerChange.Unfence),
        new AlterPartitionsCommand([
            new PartitionChange
            {
                Partition = new(Id(1), new(0)),
                Expected = new(1),
                Leader = new("node-1"),
                InSync = NodeList.Of(new NodeId("node-1")),
            },
            new PartitionChange
            {
                Partition = new(Id(1), new(1)),
                Expected = new(1),
                Leader = new("node-1"),
                InSync = NodeList.Of(new NodeId("node-1")),
                Election = ElectionKind.Forced,
                AtRisk = new(new Offset(1), new Offset(2)),
                Distrusted = NodeList.Of(new NodeId("n")),
                Assignment = new(NodeList.Of(new NodeId("node-1")), NodeList.Empty, NodeList.Empty),
            },
        ]),
        new AlterInSyncCommand(new(Id(1), new(0)), new("node-1"), new(2), new(2), [new(new("node-1"), new(7))]),
        new AddPartitionsCommand(
            Id(1),
            5,
            [new(new(2), new(0xAAAAAAAA, 0xBFFFFFFF))],
            [PartitionImage.New(new(3), new(0xC0000000, uint.MaxValue), NodeList.Of(new NodeId("node-1")))]
        )
        {
            AddedAt = new UnixMillis(2),
        },
        new EndSplitCommand(new(Id(1), new(2)), new(0), new Offset(8), 3),
        new SetReassignmentRateCommand(1 << 20),
        new ReportLossCommand(new(Id(1), new(1)), new(1), new(new Offset(1), new Offset(9))),
        new UnregisterBrokerCommand(new NodeId("node-1"), new BrokerEpoch(7)),
        new CreateGroupCommand(Group, "billing", GroupType.Exclusive, Assignor.Sticky, GroupStart.Earliest, new UnixMillis(3)),
        new RebalanceGroupCommand(
            Group,
            15,
            new UnixMillis(4),
            "member joined",
            [],
            [Member(1), Member(2) with { InstanceId = "w" }],
            [new(Id(1), "orders", 2, [new(0, 1), new(1, 2)])]
        ),
        new RebalanceGroupCommand(
            Group,
            16,
            new UnixMillis(5),
            string.Empty,
            [1],
            [Member(3)],
            [new(Id(1), "orders", 3, [new(1, OwnerChange.Revoke), new(2, 3)])]
        ),
        new AlterGroupCommand(Group, GroupChange.Pause, new UnixMillis(6)),
        new CreateGroupCommand(
            new GroupId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12)),
            "jobs",
            GroupType.Shared,
            Assignor.Range,
            GroupStart.Latest,
            new UnixMillis(3)
        ),
        new DeleteGroupCommand(new GroupId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 13)), 19),
        new AlterTransactionsCommand(
            [
                new TransactionChange.Begin("billing-1", 60_000, true, "10.0.0.7"), // producer ids 1000 to 1002
                new TransactionChange.Begin("b", 1000, false, string.Empty),
                new TransactionChange.Begin("c", 1000, false, string.Empty),
                new TransactionChange.Register(Txn(1000), [new(Id(1), new(0)), new(Id(1), new(2))]),
                new TransactionChange.Register(Txn(1001), [new(Id(1), new(1))]),
                new TransactionChange.End(Txn(1000), TransactionEnd.Committed),
                new TransactionChange.RecordHeartbeat(Txn(1001)),
                new TransactionChange.Expire(Txn(1002)),
            ],
            new UnixMillis(7)
        ),
        new AlterSettingsCommand(null, [new("http.idle-timeout", "2m"), new("log-level", "debug")]),
        new AlterSettingsCommand(new NodeId("node-1"), [new("log-level", null)]),
        new AlterTransactionsCommand(
            [new TransactionChange.Complete(new(new ProducerId(1000), 1)), new TransactionChange.End(Txn(1001), TransactionEnd.TimedOut)],
            new UnixMillis(8)
        ),
        new CreateTopicCommand(Id(3), "old", TopicSettings.Default, PartitionLayout.Equal(1, new NodeId("n")), new UnixMillis(2)),
        new DeleteTopicCommand(Id(3)) { At = new UnixMillis(8), KeptUntil = new UnixMillis(9) },
        new RestoreTopicCommand(Id(3), "back", new UnixMillis(9)),
        new ForgetMissedMarkersCommand(Id(3), 30),
        new AddDeadLetterSourceCommand(Id(3), "orders"),
        new RemoveSourceCommand("back", "orders"),
        new DeleteTopicCommand(Id(3)) { At = new UnixMillis(10), KeptUntil = new UnixMillis(11) },
        new AlterJobCommand(0, 0, IsActive: true, "{}"),
        new RegisterSchemaCommand("orders-value", 0, new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11), SchemaType.Avro, "\"int\"", []),
        new RegisterSchemaCommand(
            "prices",
            0,
            new Guid(2, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11),
            SchemaType.Json,
            "{}",
            [new SchemaReference("a", "orders-value", 1)]
        ),
        new SetSchemaSettingCommand("orders-value", SchemaSetting.Compatibility, 6, IsForced: false),
        new DeleteSchemasCommand("prices", 1, IsPermanent: false),
        new UpdateMembersCommand(Group, [Member(2) with { Profile = new() { JoinsRounds = true } }]),
        new RebalanceGroupCommand(Group, 18, new UnixMillis(8), string.Empty, [], [], []) { Phase = RebalancePhase.Completing },
        new AlterOffsetsCommand([
            new(OffsetChangeKind.Reset, Group, [new(new(Id(1), new(0)), new Offset(5), 1, "note")]),
            new(OffsetChangeKind.Commit, Group, [new(new(Id(1), new(1)), new Offset(6))]) { Transaction = Txn(1001) },
        ]),
        new DeclareGroupCommand(
            new CreateGroupCommand(
                new GroupId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 19)),
                "declared",
                GroupType.Shared,
                Assignor.Sticky,
                GroupStart.Latest,
                new UnixMillis(7)
            ),
            0,
            new GroupSettings
            {
                Topics = ["orders"],
                MaxAttempts = 4,
                RetryScheduleMillis = [5, 6],
                DeadLetterTopic = "own.dlq",
                DurableLeases = true,
                Filter = "key == 'ä'",
                Rate = new DeliveryRate(100, 1000) { Burst = 20 },
                KeyConcurrency = 3,
                IsJobQueue = true,
                IsObserver = true,
                DeclaredFields = ["topics"],
                Properties = GroupSettings.Empty.Properties.Add("a", "1"),
            }
        ),
    ];

    public static byte[] Encode(MetadataCommand command)
    {
        ArrayBufferWriter<byte> bytes = new();
        MetadataCommandCodec.Encode(command, bytes);
        return bytes.WrittenSpan.ToArray();
    }

    public static MetadataState State()
    {
        MetadataState state = new();
        for (int i = 0; i < All.Count; i++)
        {
            state.Apply(All[i], i);
        }

        return state;
    }

    public static byte[] Snapshot(MetadataState state)
    {
        ArrayBufferWriter<byte> bytes = new();
        state.WriteSnapshot(bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private static GroupId Group => new(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11));

    private static MemberImage Member(int number) =>
        new()
        {
            Id = new MemberId(Group, number),
            JoinId = JoinId.Of($"{number}"),
            ClientHost = "h",
            Topics = ["orders"],
            SessionTimeout = TimeSpan.FromSeconds(30),
        };

    private static TransactionId Txn(long producer) => new(new ProducerId(producer), 0);

    private static TopicId Id(int number) => new(new Guid(number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
}
