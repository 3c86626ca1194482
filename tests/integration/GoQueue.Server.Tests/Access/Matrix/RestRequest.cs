using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace GoQueue.Server.Tests.Access.Matrix;

internal sealed record RestRequest(string Method, string Path, string? Body = null) : Request
{
    public override async Task<Reply> SendAsync(SecureNode node, string? key)
    {
        using HttpResponseMessage response = await ExchangeAsync(node, key);
        string text = await response.Content.ReadAsStringAsync();
        if (response.IsSuccessStatusCode && response.StatusCode != HttpStatusCode.MultiStatus)
        {
            return new Reply(null, text);
        }

        JsonElement problem = JsonSerializer.Deserialize<JsonElement>(text);
        bool hasCode = problem.TryGetProperty("code", out JsonElement code) || problem.TryGetProperty("error_code", out code);
        return new Reply(hasCode ? code.ToString() : response.StatusCode.ToString(), text);
    }

    public async Task<HttpResponseMessage> ExchangeAsync(SecureNode node, string? key)
    {
        using HttpRequestMessage request = new(new HttpMethod(Method), new Uri(Path, UriKind.Relative));
        request.Headers.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
        request.Content = Body is null ? null : new StringContent(Body, Encoding.UTF8, "application/json");
        return await node.Node.Http.SendAsync(request);
    }

    /// <summary>For requests that must succeed.</summary>
    public async Task<JsonElement> RunAsync(SecureNode node, string key)
    {
        Reply reply = await SendAsync(node, key);
        Assert.True(reply.Error is null, $"{Method} {Path}: {reply.Text}");
        return reply.Text.Length == 0 ? default : JsonSerializer.Deserialize<JsonElement>(reply.Text);
    }
}
