using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using Grpc.Core;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>Message ids over gRPC, and that REST and gRPC choose the same partition for one.</summary>
public sealed class GrpcMessageIdTests : IClassFixture<NodeFixture>, IDisposable
{
    private readonly TestNode node;
    private readonly GrpcWireClient client;

    public GrpcMessageIdTests(NodeFixture fixture)
    {
        node = fixture.Node;
        client = new GrpcWireClient(new Uri($"http://{node.Host.Addresses.Grpc}"));
    }

    public void Dispose() => client.Dispose();

    [Fact]
    public async Task A_repeat_is_answered_with_the_first_offset_whichever_way_it_comes()
    {
        await node.CreateTopicAsync("ids", 7);
        long[] offsets = new long[20];
        for (int i = 0; i < offsets.Length; i++)
        {
            offsets[i] = await node.PublishAsync("ids", $$"""{"value":"v","messageId":"id-{{i}}"}""");
        }

        PublishRequest request = new()
        {
            Topic = "ids",
            Messages =
            {
                Enumerable.Range(0, 21).Select(static i => new Message { Value = ByteString.CopyFromUtf8("w"), MessageId = $"id-{i}" }),
            },
        };
        PublishResult[] results = [.. (await PublishAsync(request)).Results];

        Assert.Equal([.. Enumerable.Repeat(true, 20), false], results.Select(static result => result.Duplicate));
        Assert.Equal(offsets, results.Take(20).Select(static result => result.Offset));
        Assert.Equal(
            results,
            (await PublishAsync(request)).Results.Select(
                static (result, i) => i == 20 ? new PublishResult(result) { Duplicate = false } : result
            )
        );
    }

    /// <summary>
    /// Partitions are added twice, so a key or id may have moved twice: the answer to the first try was lost before, between or after.
    /// </summary>
    [Fact]
    public async Task A_repeat_is_recognised_after_partitions_were_added()
    {
        await node.CreateTopicAsync("grown-ids", 3);
        List<PublishRequest> requests = [];
        List<(int, long, long)[]> first = [];
        for (int generation = 0; generation < 3; generation++)
        {
            requests.Add(
                new PublishRequest
                {
                    Topic = "grown-ids",
                    Messages = { Enumerable.Range(0, 60).Select(i => MessageOf($"{generation}-{i}", hasKey: i % 2 == 0)) },
                }
            );
            PublishResponse answer = await PublishAsync(requests[^1]);
            Assert.DoesNotContain(answer.Results, static result => result.Duplicate);
            first.Add([.. answer.Results.Select(Place)]);
            await node.SendAsync("POST", "/v1/topics/grown-ids/partitions", $$"""{"total":{{6 * (generation + 1)}}}""");
            for (int repeated = 0; repeated <= generation; repeated++)
            {
                PublishResponse again = await PublishAsync(requests[repeated]);
                Assert.All(again.Results, static result => Assert.True(result.Duplicate));
                Assert.Equal(first[repeated], again.Results.Select(Place));
            }
        }

        static Message MessageOf(string id, bool hasKey)
        {
            Message message = new() { Value = ByteString.CopyFromUtf8("v"), MessageId = id };
            if (hasKey)
            {
                message.Key = ByteString.CopyFromUtf8($"k{id}");
            }

            return message;
        }

        static (int, long, long) Place(PublishResult result) => (result.Partition, result.Offset, result.TimestampMs);
    }

    [Fact]
    public async Task A_bad_id_is_refused_alone()
    {
        await node.CreateTopicAsync("bad-ids");
        PublishResponse answer = await PublishAsync(
            new PublishRequest
            {
                Topic = "bad-ids",
                Messages =
                {
                    new Message { MessageId = new string('x', 256) },
                    new Message { MessageId = "fine" },
                },
            }
        );
        Assert.Equal(
            [Contracts.V1.ErrorCode.InvalidArgument, Contracts.V1.ErrorCode.Unspecified],
            answer.Results.Select(static result => result.Error)
        );
    }

    private async Task<PublishResponse> PublishAsync(PublishRequest request)
    {
        GrpcAnswer answer = await client.CallAsync("/goqueue.v1.GoQueue/Publish", request);
        Assert.Equal((StatusCode.OK, null), (answer.Status, answer.ErrorName));
        return PublishResponse.Parser.ParseFrom(Assert.Single(answer.Messages));
    }
}
