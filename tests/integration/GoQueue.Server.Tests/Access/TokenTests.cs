using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Tests.Access;

/// <summary>Tokens of an issuer whose keys are in a file.</summary>
public sealed class TokenTests : IDisposable
{
    private const string Issuer = "https://issuer.example";

    private readonly TempFolder folder = new();
    private readonly RSA rsa = RSA.Create(2048);

    [Fact]
    public async Task A_token_counts_when_its_issuer_meant_it_for_the_cluster_and_now()
    {
        RsaSecurityKey key = new(rsa) { KeyId = "k1" };
        JsonWebKey published = JsonWebKeyConverter.ConvertFromRSASecurityKey(
            new RsaSecurityKey(rsa.ExportParameters(false)) { KeyId = "k1" }
        );
        string keys = Path.Combine(folder.Path, "keys.json");
        await File.WriteAllTextAsync(
            keys,
            JsonSerializer.Serialize(
                new
                {
                    keys = new[]
                    {
                        new
                        {
                            kty = "RSA",
                            use = "sig",
                            kid = "k1",
                            n = published.N,
                            e = published.E,
                        },
                    },
                }
            )
        );
        await using SecureNode node = await SecureNode.StartAsync(
            "kafka-port=0",
            $"auth.jwt-issuer={Issuer}",
            $"auth.jwt-keys={keys}",
            "auth.jwt-roles-claim=realm_access.roles",
            "auth.jwt-roles=broker-admins=admin",
            "auth.jwt-clock-skew=30s"
        );
        using RSA other = RSA.Create(2048);
        SigningCredentials right = new(key, SecurityAlgorithms.RsaSha256);

        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(Token(right), "GET", "/v1/admin/keys")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await node.SendAsync(Token(right, role: "devs"), "GET", "/v1/admin/keys")).Status);
        // clocks differ a little
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(Token(right, from: -3600, to: -20), "GET", "/v1/topics")).Status);

        await RefusedAsync("expired", Token(right, from: -3600, to: -60));
        await RefusedAsync("not valid before", Token(right, from: 60, to: 3600));
        await RefusedAsync("not issued by", Token(right, issuer: "https://other.example"));
        await RefusedAsync("audience does not include goqueue", Token(right, audience: "payroll"));
        await RefusedAsync($"the issuer '{Issuer}' and the audience 'pay?roll'", Token(right, audience: "pay\nroll"));

        // A service token of Amazon Cognito has a client id and no audience.
        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(Token(right, audience: null, client: "goqueue"), "GET", "/v1/topics")).Status
        );
        await RefusedAsync("audience does not include goqueue", Token(right, audience: null, client: "payroll"));
        await RefusedAsync("audience does not include goqueue", Token(right, audience: "payroll", client: "goqueue"));
        await RefusedAsync("audience does not include goqueue", Token(right, audience: null));
        await RefusedAsync(
            "does not publish",
            Token(new SigningCredentials(new RsaSecurityKey(other) { KeyId = "k2" }, SecurityAlgorithms.RsaSha256))
        );
        await RefusedAsync(
            "token",
            Token(
                new SigningCredentials(new SymmetricSecurityKey(rsa.ExportRSAPublicKey()) { KeyId = "k1" }, SecurityAlgorithms.HmacSha256)
            )
        );
        await RefusedAsync("token", Token(null));

        Assert.Equal(0, await KafkaLoginAsync(node, Token(right)));
        Assert.Equal(58, await KafkaLoginAsync(node, Token(right, from: -3600, to: -60)));

        async Task RefusedAsync(string why, string token)
        {
            RestAnswer answer = await node.SendAsync(token, "GET", "/v1/topics");
            answer.IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
            Assert.Contains(why, answer.Detail, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        rsa.Dispose();
        folder.Dispose();
    }

    /// <summary>By SASL OAUTHBEARER; Kafka's error code.</summary>
    private static async Task<int> KafkaLoginAsync(SecureNode node, string token)
    {
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
        Assert.Equal(
            0,
            BinaryPrimitives.ReadInt16BigEndian(await client.AskAsync(17, 1, static body => KafkaWire.Text(body, "OAUTHBEARER")))
        );
        return BinaryPrimitives.ReadInt16BigEndian(await client.AskAsync(36, 0, body =>
            {
                byte[] credential = Encoding.ASCII.GetBytes($"n,,\u0001auth=Bearer {token}\u0001\u0001");
                KafkaWire.Int32(body, credential.Length);
                body.Write(credential);
            }));
    }

    private static string Token(
        SigningCredentials? signing,
        string issuer = Issuer,
        string? audience = "goqueue",
        string client = "",
        string role = "broker-admins",
        int from = -60,
        int to = 3600
    )
    {
        DateTime now = DateTime.UtcNow;
        return new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor
            {
                Issuer = issuer,
                Audience = audience,
                IssuedAt = now.AddSeconds(Math.Min(from, 0)),
                NotBefore = now.AddSeconds(from),
                Expires = now.AddSeconds(to),
                SigningCredentials = signing,
                Claims = new Dictionary<string, object>
                {
                    ["sub"] = "ada",
                    ["client_id"] = client,
                    ["realm_access"] = new Dictionary<string, object> { ["roles"] = new[] { role } },
                },
            }
        );
    }
}
