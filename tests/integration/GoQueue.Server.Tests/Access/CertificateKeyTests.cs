using System.Net;
using GoQueue.Certificates;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>Certificates that stand for a user, roles and a tenant as keys do, and the admin who must not lock everybody out.</summary>
public sealed class CertificateKeyTests : IDisposable
{
    private readonly TempFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task A_certificate_has_the_user_the_roles_and_the_tenant_of_its_key_until_that_is_revoked()
    {
        using TestAuthority authority = new(folder.Path);
        (string server, string serverKey) = authority.Write("server");
        (string certificate, string key) = authority.Write("billing.acme", default, null, CertificateUse.Client);
        await using SecureNode node = await SecureNode.StartAsync(
            $"grpc-tls.certificate={server}",
            $"grpc-tls.key={serverKey}",
            $"tls.client-ca={authority.File}"
        );
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"acme/orders","partitions":1}""");
        await using GoQueueClient billing = GoQueueClient.Connect(
            new GoQueueClientOptions
            {
                Address = $"https://localhost:{node.Node.Host.Addresses.Grpc.Port}",
                TlsFiles = new TlsFiles
                {
                    Authority = authority.File,
                    Certificate = certificate,
                    Key = key,
                },
            }
        );
        Assert.Empty(await billing.Admin.ListTopicsAsync()); // billing.acme of the default tenant, of whom no rule speaks

        RestAnswer made = await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/admin/keys",
            """{"user":"billing","roles":["viewer"],"tenant":"acme","certificate":"billing.acme"}"""
        );
        Assert.Equal((HttpStatusCode.Created, string.Empty), (made.Status, made.Json.GetProperty("secret").GetString()));
        Assert.Equal("orders", Assert.Single(await billing.Admin.ListTopicsAsync()).Name);

        RestAnswer twice = await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"ada","certificate":"billing.acme"}""");
        twice.IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");
        Assert.Contains("certificates for billing.acme are already mapped to billing", twice.Detail, StringComparison.Ordinal);
        string id = made.Json.GetProperty("key").GetProperty("id").GetString()!;
        Assert.Contains(
            "renew the certificate",
            (await node.SendAsync(node.AdminKey, "POST", $"/v1/admin/keys/{id}/rotate", "{}")).Detail,
            StringComparison.Ordinal
        );

        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{id}")).Status);
        Assert.Empty(await billing.Admin.ListTopicsAsync());
    }

    [Fact]
    public async Task The_last_admin_cannot_take_the_right_away_by_mistake()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string ada = await node.CreateKeyAsync("ada", "admin");

        RestAnswer refused = await node.SendAsync(ada, "DELETE", $"/v1/admin/keys/{ada[4..16]}");
        refused.IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");
        Assert.Contains("no user would keep the admin role", refused.Detail, StringComparison.Ordinal);

        await node.CreateKeyAsync("bob", "admin");
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync(ada, "DELETE", $"/v1/admin/keys/{ada[4..16]}")).Status);
    }

    [Fact]
    public async Task A_rule_may_come_before_its_topic()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string ada = await node.CreateKeyAsync("ada");
        await node.AddRuleAsync("""{"user":"ada","actions":["publish"],"resource":"topic","name":"orders"}""");

        (await node.SendAsync(ada, "POST", "/v1/topics/orders/publish", """{"value":"x"}""")).IsRefused(
            HttpStatusCode.NotFound,
            "UNKNOWN_TOPIC"
        );
        (await node.SendAsync(ada, "POST", "/v1/topics/invoices/publish", """{"value":"x"}""")).IsRefused(
            HttpStatusCode.Forbidden,
            "PERMISSION_DENIED"
        );
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(ada, "POST", "/v1/topics/orders/publish", """{"value":"x"}""")).Status);
    }
}
