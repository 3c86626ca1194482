using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>A Kafka connection ends with its credential, unless the client re-authenticates (KIP-368).</summary>
public sealed class KafkaSessionTests : IDisposable
{
    private readonly TestIssuer issuer = new();
    private readonly TempFolder folder = new();

    public void Dispose()
    {
        issuer.Dispose();
        folder.Dispose();
    }

    [Theory]
    [InlineData("PLAIN", "DELETE", "", null)]
    [InlineData("SCRAM-SHA-256", "DELETE", "", null)]
    [InlineData("OAUTHBEARER", "DELETE", "", null)]
    [InlineData("PLAIN", "POST", "/rotate", """{"overlapMs":0}""")]
    [Trait("Speed", "Slow")]
    public async Task A_revoked_or_rotated_key_cannot_delete_a_topic(string mechanism, string method, string action, string? body)
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        string key = await node.CreateKeyAsync("ada", "operator");
        using KafkaWire client = await node.ConnectKafkaAsync(mechanism, key);
        Assert.True(await client.IsServedAsync());

        await node.SendAsync(node.AdminKey, method, $"/v1/admin/keys/{key[4..16]}{action}", body);

        Assert.Null(await client.AskAsync((short)ApiKey.DeleteTopics, 1, static request =>
            {
                KafkaWire.Int32(request, 1);
                KafkaWire.Text(request, "orders");
                KafkaWire.Int32(request, 5000);
            }));
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(node.AdminKey, "GET", "/v1/topics/orders")).Status);
    }

    [Fact]
    public async Task The_session_lifetime_is_the_remaining_lifetime_of_the_credential()
    {
        await using SecureNode node = await SecureNode.StartAsync([.. issuer.Settings, "auth.jwt-clock-skew=10m"]);
        string expiring = (await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"ada","lifetimeMs":7200000}"""))
            .Json.GetProperty("secret")
            .GetString()!;

        Assert.InRange(await LifetimeAsync("OAUTHBEARER", issuer.Token(seconds: 3600)), 3_500_000, 3_600_000);
        Assert.InRange(await LifetimeAsync("OAUTHBEARER", issuer.Token(seconds: -60)), 440_000, 540_000); // within the clock skew
        Assert.InRange(await LifetimeAsync("PLAIN", expiring), 7_100_000, 7_200_000);
        Assert.InRange(await LifetimeAsync("SCRAM-SHA-256", expiring), 7_100_000, 7_200_000);
        Assert.Equal(0, await LifetimeAsync("PLAIN", node.AdminKey));

        async Task<long> LifetimeAsync(string mechanism, string credential)
        {
            using KafkaWire client = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
            return (await client.AuthenticateAsync(mechanism, credential))!.Value.LifetimeMillis;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_expired_session_is_closed_unless_its_next_request_re_authenticates()
    {
        await using SecureNode node = await SecureNode.StartAsync(issuer.Settings);
        using KafkaWire renewing = await node.ConnectKafkaAsync("OAUTHBEARER", issuer.Token());
        using KafkaWire expiring = await node.ConnectKafkaAsync("OAUTHBEARER", issuer.Token());
        string shortLived = issuer.Token(seconds: 5);
        Assert.Equal(KafkaError.None, (await renewing.AuthenticateAsync("OAUTHBEARER", shortLived))?.Error);
        Assert.Equal(KafkaError.None, (await expiring.AuthenticateAsync("OAUTHBEARER", shortLived))?.Error);

        await Eventually.TrueAsync(async () => !await expiring.IsServedAsync(), "the expired session is closed");

        Assert.InRange((await renewing.AuthenticateAsync("OAUTHBEARER", issuer.Token()))!.Value.LifetimeMillis, 3_500_000, 3_600_000);
        Assert.True(await renewing.IsServedAsync());
    }

    [Theory]
    [InlineData("OAUTHBEARER", """{"sub":"bob","tenant":"default"}""")]
    [InlineData("OAUTHBEARER", """{"sub":"ada","tenant":"acme"}""")]
    [InlineData("PLAIN", null)]
    [Trait("Speed", "Slow")]
    public async Task Re_authentication_cannot_change_the_principal_or_the_mechanism(string mechanism, string? claims)
    {
        await using SecureNode node = await SecureNode.StartAsync([.. issuer.Settings, "auth.jwt-tenant-claim=tenant"]);
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        using KafkaWire client = await node.ConnectKafkaAsync("OAUTHBEARER", issuer.Token("""{"sub":"ada","tenant":"default"}"""));
        string credential = claims is null ? await node.CreateKeyAsync("ada") : issuer.Token(claims);

        Assert.Equal(KafkaError.SaslAuthenticationFailed, (await client.AuthenticateAsync(mechanism, credential))?.Error);
        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Re_authentication_needs_a_handshake_and_applies_the_new_roles()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("ada", "viewer"));
        string withoutRoles = await node.CreateKeyAsync("ada");

        Assert.Equal(KafkaError.IllegalSaslState, (await client.SendSaslAsync($"\0ada\0{withoutRoles}"))?.Error);
        Assert.True(await SeesOrdersAsync());
        Assert.Equal(KafkaError.None, (await client.AuthenticateAsync("PLAIN", withoutRoles))?.Error);
        Assert.False(await SeesOrdersAsync());

        async Task<bool> SeesOrdersAsync() =>
            (await client.AskAsync((short)ApiKey.Metadata, 1, static body => KafkaWire.Int32(body, -1)))!.AsSpan().IndexOf("orders"u8) >= 0;
    }

    [Fact]
    public async Task A_session_ends_when_its_tenant_is_deleted()
    {
        await using SecureNode node = await SecureNode.StartAsync([.. issuer.Settings, "auth.jwt-tenant-claim=tenant"]);
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        string token = issuer.Token("""{"sub":"ada","tenant":"acme"}""");
        using KafkaWire client = await node.ConnectKafkaAsync("OAUTHBEARER", token);

        await node.SendAsync(node.AdminKey, "DELETE", "/v1/tenants/acme");

        Assert.False(await client.IsServedAsync());
        (await node.SendAsync(token, "GET", "/v1/session")).IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_certificate_session_ends_when_its_key_is_created_or_revoked()
    {
        using TestAuthority authority = new(folder.Path);
        await using SecureNode node = await SecureNode.StartAsync(TlsSettings(authority, "kafka"));
        SslClientAuthenticationOptions tls = ClientTls(authority, TimeSpan.FromDays(1));
        using KafkaWire unmapped = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!, tls);
        Assert.True(await unmapped.IsServedAsync());

        string id = (await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"billing","certificate":"ada"}"""))
            .Json.GetProperty("key")
            .GetProperty("id")
            .GetString()!;
        Assert.False(await unmapped.IsServedAsync());

        using KafkaWire mapped = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!, tls);
        Assert.True(await mapped.IsServedAsync());
        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{id}");
        Assert.False(await mapped.IsServedAsync());
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    [Trait("Speed", "Slow")]
    public async Task Open_connections_end_when_their_client_certificate_expires(string isAuthenticationEnabled)
    {
        using TestAuthority authority = new(folder.Path);
        await using SecureNode node = await SecureNode.StartAsync([
            .. TlsSettings(authority, "kafka"),
            .. TlsSettings(authority, "http"),
            $"auth.enabled={isAuthenticationEnabled}",
        ]);
        SslClientAuthenticationOptions tls = ClientTls(authority, TimeSpan.FromSeconds(8));
        using HttpClient http = new(new SocketsHttpHandler { SslOptions = tls });
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {node.AdminKey}"); // a valid key does not outlive the certificate
        Uri topics = new($"https://localhost:{node.Node.Host.Addresses.Http.Port}/v1/topics");
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!, tls);
        Assert.True(await client.IsServedAsync());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(topics)).StatusCode);

        await Eventually.TrueAsync(async () => !await client.IsServedAsync(), "the Kafka connection is closed");

        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(topics)).StatusCode);
    }

    private static string[] TlsSettings(TestAuthority authority, string listener)
    {
        (string certificate, string key) = authority.Write(listener);
        return
        [
            "kafka-port=0",
            $"{listener}-tls.certificate={certificate}",
            $"{listener}-tls.key={key}",
            $"tls.client-ca={authority.File}",
        ];
    }

    private static SslClientAuthenticationOptions ClientTls(TestAuthority authority, TimeSpan validity)
    {
        (string certificate, string key) = authority.Write("ada", default, validity, CertificateUse.Client);
        return new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificates = [X509Certificate2.CreateFromPemFile(certificate, key)],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { authority.Certificate },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
    }
}
