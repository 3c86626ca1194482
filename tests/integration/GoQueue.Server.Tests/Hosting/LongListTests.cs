using System.IO.Compression;
using System.Net.Http.Headers;
using System.Text;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

public sealed class LongListTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Lists_come_compressed_to_those_who_ask_for_that()
    {
        for (int i = 0; i < 20; i++)
        {
            await node.SendAsync("POST", "/v1/topics", $$"""{"name":"topic-{{i}}","partitions":3}""");
        }

        (byte[] plain, string? encoding) = await GetAsync(null);
        Assert.Null(encoding);
        (byte[] compressed, encoding) = await GetAsync("gzip");
        Assert.Equal("gzip", encoding);
        Assert.True(compressed.Length * 5 < plain.Length, $"{compressed.Length} of {plain.Length} bytes");
        using GZipStream content = new(new MemoryStream(compressed), CompressionMode.Decompress);
        Assert.Equal(Encoding.UTF8.GetString(plain), await new StreamReader(content).ReadToEndAsync());
    }

    private async Task<(byte[] Body, string? Encoding)> GetAsync(string? accepted)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, new Uri("/v1/topics", UriKind.Relative));
        if (accepted is not null)
        {
            request.Headers.AcceptEncoding.Add(new StringWithQualityHeaderValue(accepted));
        }

        using HttpResponseMessage answer = await node.Http.SendAsync(request);
        return (await answer.Content.ReadAsByteArrayAsync(), answer.Content.Headers.ContentEncoding.SingleOrDefault());
    }
}
