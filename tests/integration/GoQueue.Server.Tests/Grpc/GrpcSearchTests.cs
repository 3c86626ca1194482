using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>Looking into a topic over gRPC as the REST interface does it.</summary>
public sealed class GrpcSearchTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Messages_of_all_partitions_are_found_a_page_at_a_time_with_the_beginnings_of_their_values()
    {
        await node.CreateTopicAsync("found", partitions: 3);
        for (int i = 0; i < 9; i++)
        {
            await node.PublishAsync(
                "found",
                $$$"""{"partition":{{{i % 3}}},"key":"k{{{i}}}","value":"number {{{i}}} and more","headers":{"odd":"{{{i % 2 == 1}}}"}}"""
            );
        }

        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        SearchMessagesRequest request = new()
        {
            Topic = "found",
            Header = "odd=True",
            Text = ByteString.CopyFromUtf8("and more"),
            OldestFirst = true,
            Limit = 3,
            ValueLimit = 8,
        };
        SearchMessagesResponse first = await client.UnaryAsync<SearchMessagesResponse>("SearchMessages", request);
        request.Cursor = first.Cursor;
        SearchMessagesResponse second = await client.UnaryAsync<SearchMessagesResponse>("SearchMessages", request);

        Message[] all = [.. first.Messages, .. second.Messages];
        Assert.Equal(3, first.Messages.Count);
        Assert.Equal(
            ["number 1", "number 3", "number 5", "number 7"],
            all.Select(static message => message.Value.ToStringUtf8()).Order(StringComparer.Ordinal)
        );
        Assert.All(all, static message => Assert.Equal(17, message.ValueSize));
        Assert.Equal((string.Empty, 0L), (second.Cursor, second.Left));
    }

    [Fact]
    public async Task A_fetch_answers_no_more_of_a_value_than_was_asked_for()
    {
        await node.CreateTopicAsync("cut");
        await node.PublishAsync("cut", """{"value":"0123456789"}""");
        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));

        Message part = Assert.Single(
            (
                await client.UnaryAsync<FetchResponse>(
                    "Fetch",
                    new FetchRequest
                    {
                        Topic = "cut",
                        MaxMessages = 1,
                        ValueLimit = 4,
                    }
                )
            ).Messages
        );
        Message whole = Assert.Single(
            (await client.UnaryAsync<FetchResponse>("Fetch", new FetchRequest { Topic = "cut", MaxMessages = 1 })).Messages
        );

        Assert.Equal(("0123", 10), (part.Value.ToStringUtf8(), part.ValueSize));
        Assert.Equal(("0123456789", false), (whole.Value.ToStringUtf8(), whole.HasValueSize));
    }

    [Fact]
    public async Task Questions_that_make_no_sense_are_refused()
    {
        await node.CreateTopicAsync("asked");
        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        SearchMessagesRequest[] wrong =
        [
            new() { Topic = "asked", Offset = 1 },
            new() { Topic = "asked", Limit = 501 },
            new() { Topic = "asked", ValueLimit = -1 },
            new() { Topic = "asked", BudgetMs = 10_001 },
            new() { Topic = "asked", Cursor = "none" },
            new()
            {
                Topic = "asked",
                Partition = 0,
                Offset = 0,
                FromTimeMs = 5,
            },
        ];
        foreach (SearchMessagesRequest request in wrong)
        {
            Assert.Equal(
                (request, "INVALID_ARGUMENT"),
                (request, (await client.CallAsync(GrpcWireClient.Service + "SearchMessages", request)).ErrorName)
            );
        }
    }
}
