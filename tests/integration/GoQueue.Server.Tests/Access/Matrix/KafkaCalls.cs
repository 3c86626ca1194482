using System.Globalization;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using static GoQueue.Server.Tests.Access.Matrix.Roles;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>The Kafka requests of the access matrix. <c>s("name")</c> is a value of the <see cref="Scene"/>.</summary>
internal static class KafkaCalls
{
    public static readonly Call[] All =
    [
        Api<JoinGroupRequest, JoinGroupResponse>(Consumers, s => new()
                {
                    Group = s("newGroup"),
                    MemberId = "",
                    InstanceId = "one",
                    SessionMillis = 600_000,
                    ProtocolType = "consumer",
                    Offers = [new() { Name = "range", Metadata = ResponseWriter.Pack(new Subscription { Topics = [s("topic")] }) }],
                })
            .Scoped(),
        Api<ApiVersionsRequest, ApiVersionsResponse>(Public, _ => new() { Software = "test", SoftwareVersion = "1" }),
        Api<SaslHandshakeRequest, SaslHandshakeResponse>(Public, _ => new() { Mechanism = "PLAIN" }),
        Api<SaslAuthenticateRequest, SaslAuthenticateResponse>(Authenticated, _ => new()),
        Api<DescribeClusterRequest, DescribeClusterResponse>(Authenticated, _ => new()),
        Api<FindCoordinatorRequest, FindCoordinatorResponse>(Authenticated, _ => new() { Keys = ["any"] }),
        Api<MetadataRequest, MetadataResponse>(Authenticated, _ => new() { Topics = null }).Read().With("topic"),
        Api<MetadataRequest, MetadataResponse>(AnyRole, s => new() { Topics = [new() { Name = s("topic") }], MayCreate = false }).Read(),
        Api<MetadataRequest, MetadataResponse>(AnyRole, s => new() { Topics = [new() { Id = Guid.Parse(s("topicId")) }] })
            .Read()
            .Hides("UnknownTopicId"),
        Api<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(Authenticated, _ => new()).Read().With("topic"),
        Api<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(AnyRole, s => new() { Topics = [new() { Name = s("topic") }] })
            .Read(),
        Api<CreateTopicsRequest, CreateTopicsResponse>(Operators, s => new()
                {
                    Topics =
                    [
                        new()
                        {
                            Name = s("newTopic"),
                            Partitions = 1,
                            Replicas = 1,
                        },
                    ],
                })
            .Scoped(),
        Api<DeleteTopicsRequest, DeleteTopicsResponse>(Operators, s => new() { Topics = [new() { Name = s("topic") }] }),
        Api<DeleteTopicsRequest, DeleteTopicsResponse>(Operators, s => new() { Topics = [new() { Id = Guid.Parse(s("topicId")) }] })
            .Hides("UnknownTopicId"),
        Api<CreatePartitionsRequest, CreatePartitionsResponse>(Operators, s => new() { Topics = [new() { Name = s("topic"), Total = 2 }] }),
        Api<DescribeConfigsRequest, DescribeConfigsResponse>(AnyRole, s => new() { Resources = [new() { Kind = 2, Name = s("topic") }] })
            .Read(),
        Api<AlterConfigsRequest, AlterConfigsResponse>(Operators, s => new()
            {
                Resources =
                [
                    new()
                    {
                        Kind = 2,
                        Name = s("topic"),
                        Configs = [new() { Name = "retention.ms", Value = "7200000" }],
                    },
                ],
            }),
        Api<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(Operators, s => new()
            {
                Resources =
                [
                    new()
                    {
                        Kind = 2,
                        Name = s("topic"),
                        Configs = [new() { Name = "retention.ms", Value = "7200000" }],
                    },
                ],
            }),
        Api<ProduceRequest, ProduceResponse>(Producers, s =>
            new() { Acks = -1, Topics = [new() { Name = s("topic"), Partitions = [new() { Records = new(Batch()) }] }] }
        ),
        Api<FetchRequest, FetchResponse>(
                Consumers,
                s => new() { MaxBytes = 1000, Topics = [new() { Name = s("topic"), Partitions = [new() { MaxBytes = 1000 }] }] },
                version: 12
            )
            .Read(),
        Api<FetchRequest, FetchResponse>(Consumers, s =>
                new() { MaxBytes = 1000, Topics = [new() { Id = Guid.Parse(s("topicId")), Partitions = [new() { MaxBytes = 1000 }] }] }
            )
            .Read()
            .Hides("UnknownTopicId"),
        Api<ListOffsetsRequest, ListOffsetsResponse>(AnyRole, s =>
                new() { Topics = [new() { Name = s("topic"), Partitions = [new() { Time = -1 }] }] }
            )
            .Read(),
        Api<DescribeProducersRequest, DescribeProducersResponse>(Consumers, s =>
                new() { Topics = [new() { Name = s("topic"), Partitions = [0] }] }
            )
            .Read(),
        Api<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(AnyRole, s =>
                new() { Topics = [new() { Name = s("topic"), Partitions = [new() { Epoch = 0 }] }] }
            )
            .Read(),
        Api<DeleteRecordsRequest, DeleteRecordsResponse>(Operators, s =>
            new() { Topics = [new() { Name = s("topic"), Partitions = [new() { Before = 1 }] }] }
        ),
        Api<SyncGroupRequest, SyncGroupResponse>(Consumers, s => new()
            {
                Group = s("memberGroup"),
                MemberId = s("member"),
                Generation = (int)Number(s("memberEpoch")),
            }),
        Api<HeartbeatRequest, HeartbeatResponse>(Consumers, s => new()
            {
                Group = s("memberGroup"),
                MemberId = s("member"),
                Generation = (int)Number(s("memberEpoch")),
            }),
        Api<LeaveGroupRequest, LeaveGroupResponse>(Consumers, s =>
            new() { Group = s("memberGroup"), Members = [new() { Id = s("member") }] }
        ),
        Api<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(Consumers, s => new()
                {
                    Group = s("newGroup"),
                    MemberId = "kafka-member",
                    Topics = [s("topic")],
                })
            .Scoped(),
        Api<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(GroupReaders, s => new() { Groups = [s("memberGroup")] }).Read(),
        Api<DescribeGroupsRequest, DescribeGroupsResponse>(GroupReaders, s => new() { Groups = [s("memberGroup")] }).Read(),
        Api<ListGroupsRequest, ListGroupsResponse>(Authenticated, _ => new()).Read().With("group"),
        Api<DeleteGroupsRequest, DeleteGroupsResponse>(Operators, s => new() { Groups = [s("idleGroup")] }),
        Api<OffsetCommitRequest, OffsetCommitResponse>(Consumers, s =>
            new() { Group = s("idleGroup"), Topics = [new() { Name = s("topic"), Partitions = [new() { Offset = 1 }] }] }
        ),
        Api<OffsetFetchRequest, OffsetFetchResponse>(GroupReaders, s => new() { Groups = [new() { Name = s("idleGroup") }] })
            .Read()
            .Scoped(),
        Api<OffsetDeleteRequest, OffsetDeleteResponse>(Admin, s =>
            new() { Group = s("idleGroup"), Topics = [new() { Name = s("topic"), Partitions = [new() { Index = 0 }] }] }
        ),
        Api<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(Consumers, s => new()
                {
                    Group = s("group"),
                    MemberId = "kafka-member",
                    Topics = [s("topic")],
                })
            .Scoped(),
        Api<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(GroupReaders, s => new() { Groups = [s("group")] }).Read(),
        Api<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(GroupReaders, s =>
                new() { Groups = [new() { Name = s("group") }] }
            )
            .Read()
            .Scoped(),
        Api<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(Consumers, s =>
            new() { Group = s("group"), Topics = [new() { Name = s("topic"), Partitions = [new() { Offset = 1 }] }] }
        ),
        Api<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(Admin, s =>
            new() { Group = s("group"), Topics = [new() { Name = s("topic") }] }
        ),
        new("ShareFetch", Consumers, s => ShareFetch(s("newGroup"), s("topicId"))),
        new("ShareAcknowledge", Consumers, s =>
            ShareAcknowledge(s("newGroup"), s("topicId")) with
            {
                After = ShareFetch(s("newGroup"), s("topicId")),
            }
        ),
        Api<InitProducerIdRequest, InitProducerIdResponse>(Authenticated, _ => new()),
        Api<InitProducerIdRequest, InitProducerIdResponse>(Producers, s =>
                new() { TransactionalId = s("transactionalId"), TimeoutMillis = 60_000 }
            )
            .Scoped(),
        Api<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(Producers, s => new()
            {
                TransactionalId = s("idleTransaction"),
                Producer = Number(s("idleProducer")),
                Epoch = (short)Number(s("idleEpoch")),
                Topics = [new() { Name = s("topic"), Partitions = [0] }],
            }),
        Api<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(Processors, s => new()
            {
                TransactionalId = s("idleTransaction"),
                Producer = Number(s("idleProducer")),
                Epoch = (short)Number(s("idleEpoch")),
                Group = s("idleGroup"),
            }),
        Api<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(Processors, s => new()
            {
                TransactionalId = s("transactionalId"),
                Producer = Number(s("producer")),
                Epoch = (short)Number(s("epoch")),
                Group = s("idleGroup"),
                Topics = [new() { Name = s("topic"), Partitions = [new() { Offset = 1 }] }],
            }),
        Api<EndTxnRequest, EndTxnResponse>(Producers, s => new()
            {
                TransactionalId = s("transactionalId"),
                Producer = Number(s("producer")),
                Epoch = (short)Number(s("epoch")),
                IsCommit = true,
            }),
        Api<ListTransactionsRequest, ListTransactionsResponse>(Authenticated, _ => new()).Read().With("transactionalId"),
        Api<DescribeTransactionsRequest, DescribeTransactionsResponse>(TransactionReaders, s =>
                new() { TransactionalIds = [s("transactionalId")] }
            )
            .Read(),
        .. Call.OnCluster(
            Api<AlterConfigsRequest, AlterConfigsResponse>(Operators, _ => new() { Resources = [new() { Kind = 4 }] }),
            Api<DescribeAclsRequest, DescribeAclsResponse>(Admin, _ => new()
                {
                    Kind = 1,
                    Operation = 1,
                    Permission = 1,
                }),
            Api<CreateAclsRequest, CreateAclsResponse>(Admin, _ => new()
                {
                    Acls =
                    [
                        new()
                        {
                            Kind = 2,
                            Name = "unused",
                            Match = 3,
                            Principal = "User:unused",
                            Host = "*",
                            Operation = 3,
                            Permission = 3,
                        },
                    ],
                }),
            Api<DeleteAclsRequest, DeleteAclsResponse>(Admin, _ => new()
                {
                    Filters =
                    [
                        new()
                        {
                            Kind = 2,
                            Name = "unused",
                            Match = 3,
                            Operation = 1,
                            Permission = 1,
                        },
                    ],
                }),
            Api<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(Admin, _ => new()),
            Api<AlterClientQuotasRequest, AlterClientQuotasResponse>(Admin, _ =>
                new() { Entries = [new() { Entity = [new() { Type = "user", Name = "unused" }] }], IsDryRun = true }
            ),
            Api<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(Admin, _ => new()),
            Api<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(Admin, _ =>
                    new() { Deletions = [new() { Name = "unused", Mechanism = 1 }] }
                )
                .Fails("ResourceNotFound"),
            Api<ElectLeadersRequest, ElectLeadersResponse>(Operators, _ => new()).With("topic"),
            Api<ElectLeadersRequest, ElectLeadersResponse>(Operators, s =>
                    new() { Topics = [new() { Name = s("topic"), Partitions = [0] }] }
                )
                .Fails("ElectionNotNeeded"),
            Api<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(Operators, s =>
                new() { Topics = [new() { Name = s("topic"), Partitions = [new() { Replicas = [1] }] }] }
            ),
            Api<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(ClusterReaders, _ => new()).Read().With("topic"),
            Api<DescribeQuorumRequest, DescribeQuorumResponse>(ClusterReaders, _ =>
                new() { Topics = [new() { Name = "__cluster_metadata", Partitions = [new()] }] }
            ),
            Api<ListConfigResourcesRequest, ListConfigResourcesResponse>(ClusterReaders, _ => new()).Read().With("topic"),
            Api<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(Operators, s =>
                    new() { Directories = [new() { Path = "/other", Topics = [new() { Name = s("topic"), Partitions = [0] }] }] }
                )
                .Fails("LogDirNotFound"),
            Api<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(Operators, s =>
                    new() { Markers = [new() { Producer = 999_999, Topics = [new() { Name = s("topic"), Partitions = [0] }] }] }
                )
                .Fails("InvalidProducerIdMapping"),
            Api<DescribeLogDirsRequest, DescribeLogDirsResponse>(ClusterReaders, _ => new()).Read().With("topic"),
            Api<DescribeConfigsRequest, DescribeConfigsResponse>(ClusterReaders, _ => new() { Resources = [new() { Kind = 4 }] })
        ),
    ];

    /// <summary>A record batch with one message; with a producer id, it is transactional.</summary>
    public static byte[] Batch(long producer = -1, short epoch = -1)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: producer >= 0);
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], true, "a"u8, false, [], 1 << 20));
        using SharedBuffer bytes = producer >= 0 ? builder.Build(new ProducerId(producer), epoch, 0) : builder.Build();
        return bytes.Span.ToArray();
    }

    /// <summary>Opens a share session and leases the first message of the topic.</summary>
    public static KafkaCall ShareFetch(string group, string topicId) =>
        KafkaCall.Of<ShareFetchRequest, ShareFetchResponse>(
            new()
            {
                Group = group,
                MemberId = "kafka-member",
                WaitMillis = 20_000,
                MaxBytes = 1000,
                MaxMessages = 1,
                Topics = [new() { Id = Guid.Parse(topicId), Partitions = [new() { Index = 0 }] }],
            }
        );

    public static KafkaCall ShareAcknowledge(string group, string topicId) =>
        KafkaCall.Of<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
            new()
            {
                Group = group,
                MemberId = "kafka-member",
                Epoch = 1,
                Topics = [new() { Id = Guid.Parse(topicId), Partitions = [new() { Settled = [new() { Kinds = [1] }] }] }],
            }
        );

    public static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static Call Api<TRequest, TResponse>(Roles allowed, Func<Func<string, string>, TRequest> build, short? version = null)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse> =>
        new(typeof(TRequest).Name[..^"Request".Length], allowed, valueOf => KafkaCall.Of<TRequest, TResponse>(build(valueOf), version));
}
