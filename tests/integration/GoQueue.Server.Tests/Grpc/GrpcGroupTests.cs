using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Core.Records;
using GoQueue.Server.Tests.Fixtures;
using Grpc.Core;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>Consumer groups over gRPC. What the port behind them does is tested where it is.</summary>
public sealed class GrpcGroupTests : IClassFixture<NodeFixture>, IDisposable
{
    private readonly TestNode node;
    private readonly GrpcWireClient client;

    public GrpcGroupTests(NodeFixture fixture)
    {
        node = fixture.Node;
        client = new GrpcWireClient(new Uri($"http://{node.Host.Addresses.Grpc}"));
    }

    public void Dispose() => client.Dispose();

    [Theory]
    [InlineData(long.MinValue)]
    [InlineData(long.MaxValue)]
    public async Task An_extreme_visibility_timeout_is_an_invalid_argument(long millis)
    {
        GrpcAnswer response = await client.CallAsync(
            Path("Poll"),
            new GroupsPollRequest
            {
                Group = "extreme",
                Topics = { "extreme*" },
                VisibilityMs = millis,
            }
        );

        Assert.Equal(StatusCode.InvalidArgument, response.Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Messages_are_leased_and_settled_by_receipts()
    {
        await node.CreateTopicAsync("plain");
        await node.PublishAsync("plain", """{"key":"k","value":"v","headers":{"a":"1"},"priority":"high"}""");
        await node.PublishAsync("plain", """{"value":null}""");

        GroupsPollResponse polled = await CallAsync<GroupsPollResponse>(
            "Poll",
            new GroupsPollRequest
            {
                Group = "plain",
                Topics = { "plain" },
                MaxMessages = 10,
            }
        );

        Assert.Equal(["v", null], polled.Messages.Select(one => one.Message.HasValue ? one.Message.Value.ToStringUtf8() : null));
        LeasedMessage first = polled.Messages[0];
        Assert.Equal(
            ("plain", "k", "a", GoQueue.Contracts.V1.PriorityLane.High, 1),
            (first.Topic, first.Message.Key.ToStringUtf8(), Assert.Single(first.Message.Headers).Key, first.Message.Priority, first.Attempt)
        );
        GroupsAckResponse acked = await CallAsync<GroupsAckResponse>(
            "Ack",
            new GroupsAckRequest { Group = "plain", Receipts = { first.Receipt, "forged" } }
        );
        Assert.Equal([ErrorCode.Unspecified, ErrorCode.UnknownReceipt], acked.Results.Select(result => result.Error));
        await CallAsync<GroupsNackResponse>(
            "Nack",
            new GroupsNackRequest
            {
                Group = "plain",
                Receipts = { polled.Messages[1].Receipt },
                DelayMs = 0,
            }
        );
        Assert.Equal(
            2,
            Assert
                .Single(
                    (await CallAsync<GroupsPollResponse>("Poll", new GroupsPollRequest { Group = "plain", Topics = { "plain" } })).Messages
                )
                .Attempt
        );

        GrpcAnswer refused = await client.CallAsync(
            Path("Reject"),
            new GroupsRejectRequest { Group = "plain", Receipts = { "forged", first.Receipt } }
        );
        Assert.Equal((StatusCode.FailedPrecondition, "UNKNOWN_RECEIPT"), (refused.Status, refused.ErrorName));
    }

    [Fact]
    public async Task Stored_batches_are_settled_by_sending_their_leases_back()
    {
        await node.CreateTopicAsync("stored");
        await node.SendAsync("POST", "/v1/topics/stored/batch", """{"messages":[{"value":"a"},{"value":"b"}]}""");
        await node.PublishAsync("stored", """{"value":"c"}""");

        GroupsPollRequest request = new()
        {
            Group = "stored",
            Topics = { "stored" },
            Format = SubscribeFormat.Batches,
        };
        LeasedBatches partition = Assert.Single((await CallAsync<GroupsPollResponse>("Poll", request)).Partitions);

        Assert.Equal(["a", "b", "c"], partition.Batches.SelectMany(batches => ValuesOf(batches.Span)));
        Assert.Equal(3, partition.Leases.Leases.Sum(lease => lease.Count));
        GroupsSetVisibilityResponse extended = await CallAsync<GroupsSetVisibilityResponse>(
            "SetVisibility",
            new GroupsSetVisibilityRequest
            {
                Group = "stored",
                Leases = { partition.Leases },
                VisibilityMs = 60_000,
            }
        );
        Assert.All(extended.Results, result => Assert.True(result.LeaseExpiresMs > partition.LeaseExpiresMs));
        GroupsAckResponse acked = await CallAsync<GroupsAckResponse>(
            "Ack",
            new GroupsAckRequest { Group = "stored", Leases = { partition.Leases } }
        );
        Assert.All(acked.Results, result => Assert.Equal(ErrorCode.Unspecified, result.Error));
        Assert.Empty((await CallAsync<GroupsPollResponse>("Poll", request)).Partitions);
    }

    [Fact]
    public async Task A_member_joins_reads_commits_and_leaves()
    {
        await node.CreateTopicAsync("joined");
        await node.PublishAsync("joined", """{"value":"x"}""");

        GroupsJoinResponse joined = await CallAsync<GroupsJoinResponse>(
            "Join",
            new GroupsJoinRequest { Group = "joined", Topics = { "joined" } }
        );
        AssignedPartition assigned = Assert.Single(joined.Assignment);
        GroupsHeartbeatRequest heartbeat = new()
        {
            Group = "joined",
            Member = joined.Member,
            Epoch = joined.Epoch,
            Owned = new OwnedPartitions { Partitions = { assigned } },
        };
        Assert.Equal(joined.Assignment, (await CallAsync<GroupsHeartbeatResponse>("Heartbeat", heartbeat)).Assignment);
        Assert.Single(
            (
                await CallAsync<GroupsPollResponse>(
                    "Poll",
                    new GroupsPollRequest
                    {
                        Group = "joined",
                        Member = joined.Member,
                        Epoch = joined.Epoch,
                    }
                )
            ).Messages
        );
        CommittedOffset done = new()
        {
            Topic = "joined",
            Partition = 0,
            Offset = 1,
        };
        await CallAsync<GroupsCommitResponse>(
            "Commit",
            new GroupsCommitRequest
            {
                Group = "joined",
                Member = joined.Member,
                Epoch = joined.Epoch,
                Offsets = { done },
            }
        );
        GrpcAnswer fenced = await client.CallAsync(
            Path("Commit"),
            new GroupsCommitRequest
            {
                Group = "joined",
                Member = joined.Member,
                Epoch = 7,
                Offsets = { done },
            }
        );
        Assert.Equal((StatusCode.FailedPrecondition, "FENCED_MEMBER"), (fenced.Status, fenced.ErrorName));

        GroupsDescribeResponse group = await CallAsync<GroupsDescribeResponse>("Describe", new GroupsDescribeRequest { Group = "joined" });
        Assert.Equal(
            (GroupState.Stable, GroupType.Exclusive, 1L, 0L),
            (group.State, group.Type, Assert.Single(group.Partitions).Committed, group.Partitions[0].Lag)
        );
        Assert.Equal("127.0.0.1", Assert.Single(group.Members).ClientHost);
        await CallAsync<GroupsLeaveResponse>("Leave", new GroupsLeaveRequest { Group = "joined", Member = joined.Member });

        GroupsResetOffsetsRequest reset = new()
        {
            Group = "joined",
            Topic = "joined",
            Start = GroupStart.Earliest,
            DryRun = true,
        };
        Assert.Equal(
            [
                new PositionChange
                {
                    Partition = 0,
                    FromOffset = 1,
                    ToOffset = 0,
                },
            ],
            (await CallAsync<GroupsResetOffsetsResponse>("ResetOffsets", reset)).Partitions
        );
        Assert.Equal(
            "INVALID_ARGUMENT",
            (await client.CallAsync(Path("ResetOffsets"), new GroupsResetOffsetsRequest { Group = "joined", Topic = "joined" })).ErrorName
        );
        await CallAsync<GroupsPauseResponse>("Pause", new GroupsPauseRequest { Group = "joined" });
        Assert.Contains((await CallAsync<GroupsListResponse>("List", new GroupsListRequest())).Groups, one =>
            one is { Group: "joined", State: GroupState.Paused }
        );
        await CallAsync<GroupsDeleteResponse>("Delete", new GroupsDeleteRequest { Group = "joined" });
        Assert.Equal("UNKNOWN_GROUP", (await client.CallAsync(Path("Describe"), new GroupsDescribeRequest { Group = "joined" })).ErrorName);
    }

    private static string Path(string method) => $"/goqueue.v1.Groups/{method}";

    private static List<string> ValuesOf(ReadOnlySpan<byte> batches)
    {
        List<string> values = [];
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Core.Records.Record record in reader.Header.IsControl ? default : reader)
            {
                values.Add(System.Text.Encoding.UTF8.GetString(record.Value));
            }
        }

        return values;
    }

    private async Task<T> CallAsync<T>(string method, IMessage request)
        where T : IMessage<T>, new()
    {
        GrpcAnswer answer = await client.CallAsync(Path(method), request);
        Assert.Equal("", answer.Message);
        Assert.Equal(StatusCode.OK, answer.Status);
        return new MessageParser<T>(() => new T()).ParseFrom(Assert.Single(answer.Messages));
    }
}
