using System.Net;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Tests.Access;

/// <summary>Rollover and withdrawal of the issuer's signing keys, and an issuer that is unreachable.</summary>
public sealed class SigningKeyTests : IDisposable
{
    private readonly TestIssuer issuer = new();

    public void Dispose() => issuer.Dispose();

    [Fact]
    public async Task A_token_with_a_critical_extension_is_rejected()
    {
        await using SecureNode node = await SecureNode.StartAsync(issuer.Settings);

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, issuer.Token(header: """ "crit":["x"],"x":1, """)));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Each_rollover_is_followed_and_ends_the_tokens_of_the_previous_key()
    {
        await using SecureNode node = await SecureNode.StartAsync(issuer.Settings);
        foreach (string keyId in new[] { "second", "third", "third" })
        {
            string old = issuer.Token();
            using KafkaWire kafka = await node.ConnectKafkaAsync("OAUTHBEARER", old);
            using HttpClient cached = new() { BaseAddress = node.Node.Http.BaseAddress };
            cached.DefaultRequestHeaders.Add("Authorization", $"Bearer {old}");
            Assert.Equal(HttpStatusCode.OK, (await cached.GetAsync("/v1/session")).StatusCode);

            issuer.RollOver(keyId);

            Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, issuer.Token()));
            Assert.False(await kafka.IsServedAsync());
            Assert.Equal(HttpStatusCode.Unauthorized, (await cached.GetAsync("/v1/session")).StatusCode);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_withdrawal_is_noticed_without_a_token_of_a_new_key()
    {
        await using SecureNode node = await SecureNode.StartAsync([.. issuer.Settings, "auth.jwt-keys-refresh=1s"]);
        string token = issuer.Token();
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, token));

        await File.WriteAllTextAsync(issuer.KeysFile, """{"keys":[]}""");

        await Eventually.TrueAsync(async () => await StatusAsync(node, token) == HttpStatusCode.Unauthorized, "the token is rejected");
        Assert.Contains("has no signing key", (await node.SendAsync(null, "GET", "/health")).Json.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_unreachable_issuer_is_retriable_and_reported_while_known_keys_stay_valid()
    {
        bool isDown = false;
        await using WebApplication server = await ServeIssuerAsync(() => Volatile.Read(ref isDown));
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0", $"auth.jwt-issuer={issuer.Name.TrimEnd('/')}");
        string old = issuer.Token();
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, old));

        Volatile.Write(ref isDown, true);
        issuer.RollOver("second");
        RestAnswer failed = await node.SendAsync(issuer.Token(), "GET", "/v1/session");

        failed.IsRefused(HttpStatusCode.ServiceUnavailable, "METADATA_UNAVAILABLE");
        Assert.True(failed.Json.GetProperty("retriable").GetBoolean());
        Assert.Contains("signing keys of the token issuer", await node.Node.Http.GetStringAsync("/health"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, old));
        using KafkaWire kafka = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
        Assert.Null(await kafka.AuthenticateAsync("OAUTHBEARER", issuer.Token())); // clients retry a disconnect, but not a SASL error

        Volatile.Write(ref isDown, false);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, issuer.Token()));
        Assert.DoesNotContain("issuer", await node.Node.Http.GetStringAsync("/health"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"error":"maintenance"}""")]
    [Trait("Speed", "Slow")]
    public async Task A_node_without_a_valid_key_set_starts_and_recovers(string content)
    {
        await File.WriteAllTextAsync(issuer.KeysFile, content);
        await using SecureNode node = await SecureNode.StartAsync(issuer.Settings);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(node, issuer.Token()));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "not-a-token"));

        issuer.Publish();

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, issuer.Token()));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Concurrent_tokens_with_an_unknown_key_share_reads_of_the_key_set()
    {
        const int Tokens = 40;
        int requests = 0;
        await using WebApplication server = await ServeIssuerAsync(() => Interlocked.Increment(ref requests) < 0);
        await using SecureNode node = await SecureNode.StartAsync($"auth.jwt-issuer={issuer.Name}", $"auth.jwt-keys={issuer.Name}keys");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, issuer.Token()));
        issuer.RollOver("second");
        node.Node.Http.DefaultRequestHeaders.Authorization = new("Bearer", issuer.Token());

        RestAnswer[] sessions = await Task.WhenAll(Enumerable.Range(0, Tokens).Select(_ => node.Node.SendAsync("GET", "/v1/session")));

        Assert.All(sessions, static session => Assert.Equal(HttpStatusCode.OK, session.Status));
        Assert.InRange(Volatile.Read(ref requests), 2, Tokens / 4);
    }

    private static async Task<HttpStatusCode> StatusAsync(SecureNode node, string token) =>
        (await node.SendAsync(token, "GET", "/v1/session")).Status;

    /// <summary>Serves the discovery document and the key set on loopback. The issuer name ends with a slash, as Auth0's does.</summary>
    private async Task<WebApplication> ServeIssuerAsync(Func<bool> failsRequest)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        server.Run(async http =>
        {
            http.Response.StatusCode = failsRequest() ? StatusCodes.Status502BadGateway : StatusCodes.Status200OK;
            await http.Response.WriteAsync(
                http.Request.Path == "/.well-known/openid-configuration"
                    ? $$"""{"issuer":"{{issuer.Name}}","jwks_uri":"{{issuer.Name}}keys"}"""
                    : await File.ReadAllTextAsync(issuer.KeysFile)
            );
        });
        await server.StartAsync();
        issuer.Name = server.Urls.Single() + "/";
        return server;
    }
}
