using System.Text.Json;

namespace GoQueue.Client.Tests.Groups;

public sealed class ResultJsonTests
{
    private readonly GroupMessage message = GoQueueModelFactory.GroupMessage(
        "orders",
        ProducerMessage.OfBytes([0xff], "album"u8.ToArray())
    );

    [Fact]
    public void A_result_has_at_most_4096_bytes_and_precedes_the_acknowledgement()
    {
        string largest = new('é', 2047);
        message.SetResult(largest);

        Assert.Throws<ArgumentException>(() => message.SetResult(largest + "x"));
        message.Ack();
        Assert.Throws<InvalidOperationException>(() => message.SetResult(1));
        Assert.Equal($"\"{largest}\"", message.Result);
    }

    [Theory]
    [InlineData("\"json\"", "json")]
    [InlineData("plain \"text\"", "plain \"text\"")]
    [InlineData("42", "42")]
    [InlineData("", "")]
    [InlineData("null", null)]
    public void Any_result_can_be_read_as_text(string stored, string? expected) =>
        Assert.Equal(expected, ResultJson.Decode<string>(ResultJson.Parse(stored), null));

    [Fact]
    public void A_leased_message_serializes_to_readable_json() =>
        Assert.Contains(
            "\"attempt\":1,\"keyBase64\":\"/w==\",\"value\":\"album\"",
            JsonSerializer.Serialize(message),
            StringComparison.Ordinal
        );
}
