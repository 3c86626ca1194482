using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

[Trait("Speed", "Slow")]
public sealed class HeadRequestTests
{
    [Fact]
    public async Task HEAD_answers_like_GET_without_the_body_on_every_route()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("t");
        JsonElement paths = (await node.SendAsync("GET", "/openapi/v1.json")).Json.GetProperty("paths");
        Assert.DoesNotContain(paths.EnumerateObject(), path => path.Value.TryGetProperty("head", out _));
        string[] routes =
        [
            .. paths.EnumerateObject().Where(path => path.Value.TryGetProperty("get", out _)).Select(path => path.Name),
            "/docs",
            "/openapi/v1.json",
        ];
        Assert.True(routes.Length > 15);
        foreach (string route in routes)
        {
            string path = route
                .Replace("{topic}", "t", StringComparison.Ordinal)
                .Replace("{partition}", "0", StringComparison.Ordinal)
                .Replace("{group}", "none", StringComparison.Ordinal);
            HttpResponseMessage[] answers = [await AskAsync(node, HttpMethod.Get, path), await AskAsync(node, HttpMethod.Head, path)];
            Assert.Equal(
                (path, answers[0].StatusCode, answers[0].Content.Headers.ContentType),
                (path, answers[1].StatusCode, answers[1].Content.Headers.ContentType)
            );
            Assert.Empty(await answers[1].Content.ReadAsByteArrayAsync());
        }

        HttpResponseMessage refused = await AskAsync(node, HttpMethod.Head, "/v1/topics/t/publish");
        Assert.Equal(HttpStatusCode.MethodNotAllowed, refused.StatusCode);
    }

    private static async Task<HttpResponseMessage> AskAsync(TestNode node, HttpMethod method, string path)
    {
        using HttpRequestMessage request = new(method, new Uri(path, UriKind.Relative));
        return await node.Http.SendAsync(request);
    }
}
