using System.Text;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Tests.Consuming;

public sealed class ExpiryTests
{
    [Theory]
    [InlineData(false, "k=old")]
    [InlineData(true, "k=old k=")]
    public async Task In_a_compacted_topic_an_expired_message_is_a_tombstone_of_its_key(bool isCompacted, string expected)
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        fixture.Server.Metadata.Topics["t"].Topic.Settings.CleanupPolicy = isCompacted
            ? Contracts.V1.CleanupPolicy.Compact
            : Contracts.V1.CleanupPolicy.Delete;
        stored[0].AppendRaw(Batch("old"));
        stored[0].AppendRaw(Batch("expired", RecordHeader.OfText(RecordTtl.HeaderName, "1000")));

        List<string> seen = [];
        await foreach (ConsumedMessage message in fixture.Consumer(new ConsumerOptions { Topic = "t", StopAtEnd = true }).ReadAsync())
        {
            seen.Add($"{message.KeyText}={message.ValueText}");
        }

        Assert.Equal(expected, string.Join(' ', seen));
    }

    private static byte[] Batch(string value, params RecordHeader[] headers)
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(new UnixMillis(1), "k"u8, false, Encoding.UTF8.GetBytes(value), false, headers, 1 << 20));
        using SharedBuffer built = builder.Build();
        return built.Span.ToArray();
    }
}
