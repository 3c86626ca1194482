using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Tests.Produce;

public sealed class JsonLinesTests
{
    [Theory]
    [InlineData("{\"key\":\"ann\",\"value\":\"1\"}\n{\"key\":\"bea\",\"value\":\"2\"}\n")]
    [InlineData("\uFEFF{\"key\":\"ann\",\"value\":\"1\"}\r\n\r\n{\"value\":\"2\",\"key\":\"bea\",}\r\n  \r\n")]
    [InlineData("{\"Key\":\"ann\",\"VALUE\":1}\r{\"key\":\"bea\",\"value\":2}")]
    public async Task However_it_is_saved_the_messages_are_the_same(string text) =>
        Assert.Equal(["ann: 1", "bea: 2"], await ReadAsync(text));

    [Theory]
    [InlineData("line 2 is not valid JSON", "{\"value\":\"1\"}\n{\"value\":\n")]
    [InlineData("line 1 is not a valid message: expected an object, but found an array", "[{\"value\":\"1\"}]\n")]
    [InlineData("line 1 is not a valid message: unknown field 'total'", "{\"total\":12}\n")]
    [InlineData("line 1 is not a valid message: value or valueBase64 is required", "{\"key\":\"ann\"}\n")]
    [InlineData("line 1 is not a valid message: duplicate field 'valueBase64'", "{\"value\":\"1\",\"valueBase64\":\"MQ==\"}\n")]
    [InlineData("line 1 is not a valid message: timestamp 1769860800 looks like Unix seconds", """{"value":"1","timestamp":1769860800}""")]
    [InlineData(
        "line 1 is not a valid message: timestamp '31/1/2026' is not a time such as",
        "{\"value\":\"1\",\"timestamp\":\"31/1/2026\"}\n"
    )]
    [InlineData("line 1 is not a valid message: priority 'urgent' is not one of critical", "{\"value\":\"1\",\"priority\":\"urgent\"}\n")]
    [InlineData("line 1 is not a valid message: header 'a' is 1, expected a string", "{\"value\":\"1\",\"headers\":{\"a\":1}}\n")]
    [InlineData("line 1 is not a valid message: ", "{\"value\":\"1\",\"headers\":\"a\"}\n")]
    [InlineData("line 1 is not a valid message: ", "{\"valueBase64\":\"?\"}\n")]
    [InlineData("line 1 is not a valid message: ", "{\"value\":\"\\ud800\"}\n")]
    public async Task What_is_no_message_is_refused_with_its_line(string expected, string text)
    {
        CommandFailure failure = await Assert.ThrowsAsync<CommandFailure>(() => ReadAsync(text));
        Assert.StartsWith(expected, failure.Message, StringComparison.Ordinal);
    }

    private static async Task<List<string>> ReadAsync(string text)
    {
        List<string> messages = [];
        await foreach (
            OutgoingMessage message in new JsonLines(
                new InputFiles([], new MemoryStream(Encoding.UTF8.GetBytes(text))),
                TimeProvider.System
            ).ReadAsync(CancellationToken.None)
        )
        {
            messages.Add(
                $"{(message.Key is { } key ? Encoding.UTF8.GetString(key.Span) : "-")}: {Encoding.UTF8.GetString(message.Value!.Value.Span)}"
            );
        }

        return messages;
    }
}
