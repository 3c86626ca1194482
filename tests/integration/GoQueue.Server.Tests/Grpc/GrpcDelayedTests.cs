using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using Grpc.Core;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>Delayed messages over gRPC. What the port behind them does is tested where it is.</summary>
public sealed class GrpcDelayedTests : IClassFixture<NodeFixture>, IDisposable
{
    private readonly TestNode node;
    private readonly GrpcWireClient client;

    public GrpcDelayedTests(NodeFixture fixture)
    {
        node = fixture.Node;
        client = new GrpcWireClient(new Uri($"http://{node.Host.Addresses.Grpc}"));
    }

    public void Dispose() => client.Dispose();

    [Fact]
    public async Task Messages_are_published_listed_moved_and_cancelled()
    {
        await node.CreateTopicAsync("later", 2);
        DelayedPublishRequest request = new()
        {
            Topic = "later",
            Partition = 1,
            Messages =
            {
                new DelayedMessage
                {
                    Message = new Message
                    {
                        Key = ByteString.CopyFromUtf8("k"),
                        Value = ByteString.CopyFromUtf8("a"),
                        Headers =
                        {
                            new Header { Key = "h", Value = ByteString.CopyFromUtf8("1") },
                        },
                    },
                    DelayMs = 3_600_000,
                },
                new DelayedMessage
                {
                    Message = new Message { Priority = PriorityLane.High },
                    DeliverAtMs = 4102444800000,
                },
            },
        };
        PublishResult[] results = [.. (await CallAsync<DelayedPublishResponse>("Publish", request)).Results];
        Assert.Equal(
            [(1, results[0].Offset), (1, results[0].Offset + 1)],
            results.Select(static result => (result.Partition, result.Offset))
        );

        DelayedListResponse list = await CallAsync<DelayedListResponse>(
            "List",
            new DelayedListRequest { Topic = "later", MaxMessages = 10 }
        );
        Assert.Equal(
            (2, "a", "h"),
            (list.Count, list.Messages[0].Message.Value.ToStringUtf8(), Assert.Single(list.Messages[0].Message.Headers).Key)
        );
        Assert.Equal(
            (4102444800000, PriorityLane.High, false),
            (list.Messages[1].DeliverAtMs, list.Messages[1].Message.Priority, list.Messages[1].Message.HasValue)
        );

        DelayedGetRequest second = new()
        {
            Topic = "later",
            Partition = 1,
            Offset = results[1].Offset,
        };
        DelayedMoveRequest move = new()
        {
            Topic = "later",
            Partition = 1,
            Offset = results[1].Offset,
            DeliverAtMs = 1,
            DryRun = true,
        };
        Plan shown = (await CallAsync<DelayedMoveResponse>("Move", move)).Plan;
        Assert.Equal(("due 2100-01-01 00:00:00Z", "delivered immediately"), (shown.Changes[0].From, shown.Changes[0].To));
        Assert.Equal(4102444800000, (await CallAsync<DelayedGetResponse>("Get", second)).Message.DeliverAtMs);
        (move.DryRun, move.Plan, move.DeliverAtMs) = (false, shown.Id, 4102444800001); // something else than was shown
        Assert.Equal("PRECONDITION_FAILED", (await client.CallAsync(Path("Move"), move)).ErrorName);
        move.Plan = string.Empty;
        await CallAsync<DelayedMoveResponse>("Move", move);
        Assert.Equal(4102444800001, (await CallAsync<DelayedGetResponse>("Get", second)).Message.DeliverAtMs);
        await CallAsync<DelayedCancelResponse>(
            "Cancel",
            new DelayedCancelRequest
            {
                Topic = "later",
                Partition = 1,
                Offset = results[1].Offset,
            }
        );
        GrpcAnswer refused = await client.CallAsync(Path("Get"), second);
        Assert.Equal((StatusCode.FailedPrecondition, "ALREADY_DELIVERED"), (refused.Status, refused.ErrorName));
    }

    [Fact]
    public async Task A_message_with_an_id_may_be_published_again()
    {
        await node.CreateTopicAsync("repeated", 5);
        DelayedPublishRequest request = new()
        {
            Topic = "repeated",
            Messages =
            {
                new DelayedMessage
                {
                    Message = new Message { MessageId = "a" },
                    DelayMs = 3_600_000,
                },
                new DelayedMessage
                {
                    Message = new Message { MessageId = "b" },
                    DelayMs = 3_600_000,
                    ScheduleKey = "k",
                },
                new DelayedMessage { Message = new Message(), DelayMs = 3_600_000 },
            },
        };
        PublishResult[] first = [.. (await CallAsync<DelayedPublishResponse>("Publish", request)).Results];
        PublishResult[] repeat = [.. (await CallAsync<DelayedPublishResponse>("Publish", request)).Results];
        Assert.Equal([true, true, false], repeat.Select(static result => result.Duplicate));
        Assert.Equal(
            first[..2].Select(static result => (result.Partition, result.Offset)),
            repeat[..2].Select(static result => (result.Partition, result.Offset))
        );
        Assert.Equal(4, (await CallAsync<DelayedListResponse>("List", new DelayedListRequest { Topic = "repeated" })).Count);
    }

    [Fact]
    public async Task What_makes_no_sense_is_refused()
    {
        await node.CreateTopicAsync("senseless");
        foreach (
            DelayedPublishRequest request in new DelayedPublishRequest[]
            {
                new() { Topic = "senseless" },
                new()
                {
                    Topic = "senseless",
                    Messages =
                    {
                        new DelayedMessage { DelayMs = 1, DeliverAtMs = 1 },
                    },
                },
                new() { Topic = "senseless", Messages = { new DelayedMessage { DelayMs = -1 } } },
                new() { Topic = "senseless", Messages = { new DelayedMessage { DeliverAtMs = 4102444800 } } },
                new() { Topic = "senseless", Messages = { new DelayedMessage { DeliverAtMs = long.MaxValue } } },
                new() { Topic = "senseless", Messages = { new DelayedMessage { DelayMs = long.MaxValue } } },
                new()
                {
                    Topic = "senseless",
                    Messages =
                    {
                        new DelayedMessage
                        {
                            Message = new Message { Priority = (PriorityLane)7 },
                            DelayMs = 1,
                        },
                    },
                },
            }
        )
        {
            GrpcAnswer refused = await client.CallAsync(Path("Publish"), request);
            Assert.Equal((StatusCode.InvalidArgument, "INVALID_ARGUMENT"), (refused.Status, refused.ErrorName));
        }
    }

    private static string Path(string method) => $"/goqueue.v1.Delayed/{method}";

    private async Task<T> CallAsync<T>(string method, IMessage request)
        where T : IMessage<T>, new()
    {
        GrpcAnswer answer = await client.CallAsync(Path(method), request);
        Assert.Equal((StatusCode.OK, null), (answer.Status, answer.ErrorName));
        return new MessageParser<T>(static () => new T()).ParseFrom(Assert.Single(answer.Messages));
    }
}
