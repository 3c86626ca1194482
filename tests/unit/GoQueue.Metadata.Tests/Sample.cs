using System.Buffers;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Tests;

internal static class Sample
{
    public static readonly NodeId Node = new("node-1");
    public static readonly UnixMillis Created = new(1_700_000_000_000);

    public static TopicId Id(int number) => new(new Guid(number, 0x1111, 0x2222, 1, 2, 3, 4, 5, 6, 7, 8));

    public static CreateTopicCommand Create(int number, string? name = null, int partitions = 3) =>
        new(Id(number), name ?? $"topic-{number:D5}", TopicSettings.Default, PartitionLayout.Equal(partitions, Node), Created);

    public static PartitionImage Partition(int index, uint first, uint last, string leader = "node-1", int epoch = 0) =>
        PartitionImage.New(new PartitionIndex(index), new HashRange(first, last), NodeList.Of(new NodeId(leader))) with
        {
            LeaderEpoch = new LeaderEpoch(epoch),
        };

    private static readonly CreateTopicCommand Orders = new(
        Id(0x01020304),
        "orders.v1",
        TopicSettings.Default with
        {
            CleanupPolicy = CleanupPolicy.Compact,
            FlushMode = TopicFlushMode.Interval,
        },
        [Partition(0, 0, 99, "n2"), Partition(1, 4000, uint.MaxValue, "n1", 7), Partition(2, 100, 3999, "n2", 1)],
        Created
    );

    /// <summary>One command of each type, with values that show byte order and every field.</summary>
    public static IReadOnlyList<MetadataCommand> EveryCommand { get; } =
    [
        new FormClusterCommand("cluster-A"),
        new AllocateProducerIdsCommand(1000),
        Orders,
        new AlterTopicCommand(Id(0x01020304), TopicSettings.Default with { RetentionMillis = -1, RetentionBytes = 1 << 30 }, 3),
        new DeleteTopicCommand(Id(9)),
        new RegisterBrokerCommand(
            new NodeId("n1"),
            new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11),
            Endpoints("one.example", 7000),
            "rack-a",
            new BrokerEpoch(17)
        ),
        new AlterBrokerCommand(new NodeId("n1"), new BrokerEpoch(6), BrokerChange.Unfence),
        new UnregisterBrokerCommand(new NodeId("n2"), new BrokerEpoch(4)),
        new AlterPartitionsCommand([
            new PartitionChange
            {
                Partition = new(Id(1), new(0)),
                Expected = new(7),
                Leader = null,
                InSync = NodeList.Of(new("n1"), new("n2")),
            },
            new PartitionChange
            {
                Partition = new(Id(1), new(5)),
                Expected = new(1),
                Leader = new("n3"),
                InSync = NodeList.Of(new NodeId("n3")),
                Assignment = new(
                    NodeList.Of(new("n3"), new("n1"), new("n2")),
                    NodeList.Of(new NodeId("n3")),
                    NodeList.Of(new NodeId("n2"))
                ),
                Distrusted = NodeList.Of(new NodeId("n4")),
                Election = ElectionKind.Forced,
                AtRisk = new(new Offset(100), new Offset(4000)),
            },
            new PartitionChange
            {
                Partition = new(Id(2), new(0)),
                Expected = new(0),
                Leader = new("n2"),
                InSync = NodeList.Of(new NodeId("n2")),
            },
        ]),
        new AlterInSyncCommand(new(Id(1), new(3)), new("n1"), new(2), new(9), [new(new("n1"), new(6)), new(new("n2"), new(8))]),
        new AddPartitionsCommand(
            Id(0x01020304),
            3,
            [new(new(0), new(0, 49)), new(new(1), new(4000, 0x7FFFFFFF))],
            [Partition(3, 50, 99, "n1"), Partition(4, 0x80000000, uint.MaxValue, "n3")]
        )
        {
            AddedAt = Created,
        },
        new SetReassignmentRateCommand(32 << 20),
        new ReportLossCommand(new(Id(1), new(2)), new(7), new(new Offset(100), new Offset(4000))),
        new CreateGroupCommand(Group(1), "billing", GroupType.Exclusive, Assignor.Range, GroupStart.Latest, Created),
        new AlterGroupCommand(Group(1), GroupChange.Pause, Created),
        new RebalanceGroupCommand(
            Group(1),
            14,
            Created,
            "member m-1 joined",
            [3, 70_000],
            [
                Member(Group(1), 70_001, "a", "b"),
                Member(Group(1), 70_002, "b") with
                {
                    InstanceId = "worker-1",
                },
                Member(Group(1), 70_003, "a", "b"),
            ],
            [new(Id(1), "a", 3, [new(0, 70_001), new(2, OwnerChange.Revoke)]), new(Id(2), "b", 0, [])]
        ),
        new DeleteGroupCommand(Group(1), 15),
        new EndSplitCommand(new(Id(1), new(2)), new(7), new Offset(4000), 5),
        new AlterTransactionsCommand(
            [
                new TransactionChange.Begin("billing 1", 60_000, true, "10.0.0.7"),
                new TransactionChange.Register(Txn(1000, 5), [new(Id(1), new(2)), new(Id(2), new(70_000))]),
                new TransactionChange.End(Txn(1001, 513), TransactionEnd.TimedOut),
                new TransactionChange.Complete(Txn(1002, short.MaxValue)),
                new TransactionChange.Expire(Txn(1003, 0)),
                new TransactionChange.RecordHeartbeat(Txn(1004, 1)),
            ],
            Created
        ),
        new AlterSettingsCommand(new NodeId("n1"), [new("http.max-connections", "500"), new("log-level", null)]),
        new RegisterSchemaCommand(
            "Bestellung/ü",
            17,
            new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11),
            SchemaType.Json,
            "{\"$ref\":\"money.json\"}",
            [new SchemaReference("money.json", "money", 3)]
        )
        {
            Id = 1000,
            SubjectVersion = 4,
        },
        new DeleteSchemasCommand("orders-value", 2, IsPermanent: true),
        new SetSchemaSettingCommand("orders-value", SchemaSetting.Compatibility, (int)CompatibilityLevel.FullTransitive, IsForced: false),
        new AlterAccessCommand(
            [
                new AccessChange.AddKey(Key("Ab3dEf9hIj2L", "José", "admin", "dev")),
                new AccessChange.ExpireKey("Ab3dEf9hIj2L", Created),
                new AccessChange.RemoveKey("000000000000"),
                new AccessChange.AddRule(
                    new AccessRule
                    {
                        Subject = AccessSubject.Role("dev"),
                        IsDenied = true,
                        Actions = AccessActions.Publish | AccessActions.Delete,
                        Resource = ResourceKind.Topic,
                        Name = "orders.",
                        IsPrefix = true,
                    }
                ),
                new AccessChange.AddRule(new AccessRule { Subject = AccessSubject.User("bob"), GrantedRole = "admin" }),
                new AccessChange.RemoveRule(7),
            ],
            MayLeaveNoAdmin: true
        ),
        new AlterTenantCommand(new TenantChange.Create("acme", Created)),
        new AlterTenantCommand(new TenantChange.Delete("acme")),
        new DeleteTopicCommand(Id(9)) { At = Created, KeptUntil = new UnixMillis(Created.Value + 86_400_000) },
        new RestoreTopicCommand(Id(9), "acme/orders", Created),
        new ForgetMissedMarkersCommand(Id(9), 17),
        new AlterJobCommand(7, 9, IsActive: true, "{\"ü\":1}"),
        new AlterTenantCommand(
            new TenantChange.SetQuota(
                new QuotaSubject(QuotaKind.Client, "acme/importer"),
                Quota.None.With(QuotaResource.PublishRate, 1 << 20).With(QuotaResource.Connections, 50)
            )
        ),
        new AllocateProducerIdsCommand(7) { BasedOn = 41 },
        new AlterAccessCommand(
            [
                new AccessChange.AddKey(
                    Key("Scram3dEf9hI", "ada") with
                    {
                        Scram = [.. Enumerable.Range(0, AccessKey.ScramLength).Select(static i => (byte)i)],
                    }
                ),
            ],
            MayLeaveNoAdmin: false
        ),
        Orders with
        {
            Creator = new Creator("ada", "acme/importer"),
        },
        new AlterTransactionsCommand(
            [
                new TransactionChange.Begin("billing 1", 60_000, true, "10.0.0.7") { Creator = new Creator("ada", string.Empty) },
                new TransactionChange.Begin("b", 1000, false, string.Empty),
            ],
            Created
        ),
        new AlterTenantCommand(
            new TenantChange.SetQuota(
                new QuotaSubject(QuotaKind.User, "ada"),
                Quota.None.With(QuotaResource.Topics, 10).With(QuotaResource.StoredBytes, 1 << 30)
            )
        ),
        new FormClusterCommand("cluster-A") { Level = 1 },
        new RaiseLevelCommand(1),
    ];

    public static TransactionId Txn(long producer, short epoch) => new(new ProducerId(producer), epoch);

    public static AccessKey Key(string id, string user, params string[] roles) =>
        new()
        {
            Id = id,
            User = user,
            Roles = roles,
            Created = Created,
            Salt = [.. Enumerable.Range(1, AccessKey.SaltLength).Select(static i => (byte)i)],
            Hash = [.. Enumerable.Range(100, AccessKey.HashLength).Select(static i => (byte)i)],
        };

    public static GroupId Group(int number) => new(new Guid(number, 0x3333, 0x4444, 1, 2, 3, 4, 5, 6, 7, 8));

    public static MemberImage Member(GroupId group, int number, params string[] topics) =>
        new()
        {
            Id = new MemberId(group, number),
            JoinId = new JoinId(new Guid(number, 5, 5, 1, 2, 3, 4, 5, 6, 7, 8)),
            ClientHost = $"10.0.0.{number % 250}",
            Topics = topics,
            SessionTimeout = TimeSpan.FromSeconds(30),
        };

    public static BrokerEndpoints Endpoints(string host, int port) => new(new(host, port), new(host, 8080), new(host, 9000));

    public static byte[] Encoded(MetadataCommand command)
    {
        ArrayBufferWriter<byte> bytes = new();
        MetadataCommandCodec.Encode(command, bytes);
        return bytes.WrittenSpan.ToArray();
    }

    public static byte[] Snapshot(this MetadataState state)
    {
        ArrayBufferWriter<byte> bytes = new();
        state.WriteSnapshot(bytes);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>A state after these commands at positions 0, 1, 2, ...</summary>
    public static MetadataState StateAfter(params IReadOnlyList<MetadataCommand> commands) => Applied(new MetadataState(), commands);

    /// <summary>The same at format level 1, without a cluster id. The empty state is read from a snapshot of version 5.</summary>
    public static MetadataState LevelOneStateAfter(params IReadOnlyList<MetadataCommand> commands)
    {
        byte[] newest = new MetadataState().Snapshot();
        byte[] empty = [.. newest[..8], .. newest[9..]]; // without the level
        empty[3] = 5;
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32BigEndian(empty.AsSpan(4), Crc32C.Compute(empty.AsSpan(8)));
        return Applied(MetadataState.ReadSnapshot(empty).Value, commands);
    }

    private static MetadataState Applied(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        for (int i = 0; i < commands.Count; i++)
        {
            state.Apply(commands[i], i);
        }

        return state;
    }

    public static byte[] Golden(string file) =>
        Convert.FromHexString(
            string.Concat(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Golden", file)).Where(char.IsAsciiHexDigit))
        );
}
