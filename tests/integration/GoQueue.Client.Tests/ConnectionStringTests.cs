using GoQueue.Testing;

namespace GoQueue.Client.Tests;

/// <summary>The Python and TypeScript clients follow these results; see clients/testdata.</summary>
public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("ApiKey=inline;ApiKeyFile=api-key", "from-file")]
    [InlineData("ApiKeyFile=api-key;ApiKey=inline", "inline")]
    [InlineData("ApiKey=inline;ApiKeyFile=api-key;ApiKeyFile=", "inline")]
    public void The_later_API_key_wins(string settings, string expected)
    {
        using TempFolder folder = new();
        string file = Path.Combine(folder.Path, "api-key");
        File.WriteAllText(file, "\uFEFF\n from-file \r\nsecond-line\n");

        GoQueueClientOptions options = GoQueueClientOptions.Parse($"Address=unused;{settings.Replace("api-key", file)}");

        Assert.Equal($"Bearer {expected}", options.Credential!.ToHeader());
    }
}
