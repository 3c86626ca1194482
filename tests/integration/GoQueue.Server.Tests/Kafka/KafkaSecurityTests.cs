using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class KafkaSecurityTests : IAsyncLifetime
{
    private SecureNode node = null!;
    private KafkaWire admin = null!;

    public async Task InitializeAsync()
    {
        node = await SecureNode.StartAsync("kafka-port=0");
        admin = await node.ConnectKafkaAsync("PLAIN", node.AdminKey);
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
    }

    public async Task DisposeAsync()
    {
        admin.Dispose();
        await node.DisposeAsync();
    }

    [Fact]
    public async Task ACLs_follow_the_rules_of_Kafka_on_every_interface()
    {
        string key = await node.CreateKeyAsync("ada");
        using KafkaWire ada = await node.ConnectKafkaAsync("PLAIN", key);
        await CreateAsync(admin, Acl(AclOperation.All) with { Host = "192.0.2.1" }, Acl(AclOperation.Create));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await MetadataAsync(ada)).Error);

        await CreateAsync(admin, Acl(AclOperation.Read) with { Name = "ord", Match = AclBinding.Prefixed, Host = "127.0.0.1" });
        Assert.Equal("Read Create Describe", await OperationsAsync(ada));
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(key, "GET", "/v1/topics/orders")).Status);
        KafkaCall configs = KafkaCall.Of<DescribeConfigsRequest, DescribeConfigsResponse>(
            new() { Resources = [new() { Kind = 2, Name = "orders" }] }
        );
        Assert.Equal(Reply.Denied, (await configs.SendAsync(ada)).Error);

        await CreateAsync(admin, Acl(AclOperation.AlterConfigs), Acl(AclOperation.Read) with { Name = "*", Permission = AclBinding.Deny });
        Assert.Equal("Create Describe DescribeConfigs AlterConfigs", await OperationsAsync(ada));
        Assert.Null((await configs.SendAsync(ada)).Error);

        await CreateAsync(admin, Acl(AclOperation.Alter), Acl(AclOperation.AlterConfigs) with { Permission = AclBinding.Deny });
        Assert.Equal(HttpStatusCode.Forbidden, (await node.SendAsync(key, "PATCH", "/v1/topics/orders", "{}")).Status);
        Assert.Equal(7, (await DeleteAsync("orders", pattern: 2)).Length);
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await MetadataAsync(ada)).Error);
        Assert.Contains(node.AuditLines(), static line =>
            line.Contains("added ACL: user ada may Read topic ord*", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_ACL_on_the_cluster_does_not_reach_other_tenants_or_admins()
    {
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        await node.AddRuleAsync("""{"user":"root","grantedRole":"admin"}""");
        using KafkaWire ada = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("ada"));
        await CreateAsync(admin, Acl(AclOperation.All) with { Kind = 4, Name = "kafka-cluster" });
        Assert.Equal(
            [KafkaError.None, KafkaError.ClusterAuthorizationFailed, KafkaError.InvalidRequest],
            await CreateAsync(ada, Acl(AclOperation.Describe), Acl(AclOperation.Read) with { Name = "acme/orders" }, Acl(AclOperation.None))
        );
        Assert.Equal("Create Describe", await OperationsAsync(ada));
        Assert.Equal(
            KafkaError.ClusterAuthorizationFailed,
            await AlterAsync(ada, new() { Upsertions = [Password("a") with { Name = "root" }] })
        );
    }

    [Fact]
    public async Task ACLs_round_trip_between_Kafka_and_REST()
    {
        await CreateAsync(admin, Acl(AclOperation.DescribeConfigs) with { Name = "a*", Host = "::1" });
        JsonObject saved = JsonObject.Create((await node.SendAsync(node.AdminKey, "GET", "/v1/admin/acls")).Json.GetProperty("rules")[0])!;
        DeleteAclsResponse.Acl original = Assert.Single(await DeleteAsync("a*"));
        Assert.True(original is { Principal: "User:ada", Host: "::1", Operation: (byte)AclOperation.DescribeConfigs });
        await node.AddRuleAsync(saved.ToJsonString());
        Assert.Equal(original, Assert.Single(await DeleteAsync("a*")));

        await node.AddRuleAsync("""{"actions":["publish","consume"],"resource":"topic","name":"*"}""");
        Assert.Single(await DeleteAsync("*", operation: (byte)AclOperation.Write));
        DescribeAclsResponse left = await admin.AskAsync<DescribeAclsRequest, DescribeAclsResponse>(
            ApiKey.DescribeAcls,
            3,
            new()
            {
                Kind = 1,
                Operation = 1,
                Permission = 1,
            }
        );
        Assert.True(left.Resources is [{ Name: "*", Rules: [{ Principal: "User:*", Operation: (byte)AclOperation.Read }] }]);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Without_authentication_only_deny_ACLs_of_Kafka_apply()
    {
        await using TestNode open = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(open.Host.Addresses.Kafka!);
        await open.CreateTopicAsync("orders", partitions: 1);
        await open.SendAsync("POST", "/v1/admin/acls", """{"rules":[{"deny":true,"actions":["all"],"resource":"topic","name":"*"}]}""");
        await CreateAsync(
            client,
            Acl(AclOperation.Read),
            Acl(AclOperation.Write) with
            {
                Principal = "User:*",
                Permission = AclBinding.Deny,
            }
        );
        Assert.Equal("Read Create Delete Alter Describe DescribeConfigs AlterConfigs", await OperationsAsync(client));
    }

    [Fact]
    public async Task A_SCRAM_password_authenticates_until_it_is_replaced_or_deleted()
    {
        Assert.Equal(
            KafkaError.UnacceptableCredential,
            await AlterAsync(admin, new() { Upsertions = [Password("a") with { Iterations = 1 }] })
        );
        Assert.Equal(KafkaError.DuplicateResource, await AlterAsync(admin, new() { Upsertions = [Password("a"), Password("b")] }));
        await AlterAsync(admin, new() { Upsertions = [Password("old")] });
        using KafkaWire first = await node.ConnectKafkaAsync("SCRAM-SHA-256", "old");
        await AlterAsync(admin, new() { Upsertions = [Password("new")] });
        using KafkaWire second = await node.ConnectKafkaAsync("SCRAM-SHA-256", "new");
        Assert.True(await first.IsServedAsync());
        Assert.Equal(KafkaError.SaslAuthenticationFailed, (await first.AuthenticateAsync("SCRAM-SHA-256", "old"))?.Error);
        DescribeUserScramCredentialsResponse all = await admin.AskAsync<
            DescribeUserScramCredentialsRequest,
            DescribeUserScramCredentialsResponse
        >(ApiKey.DescribeUserScramCredentials, 0, new());
        Assert.True(all.Users is [{ Name: "ada", Credentials: [{ Mechanism: 1, Iterations: 5000 }] }]);

        // The stored key has no secret, so no API key with its id is valid.
        string? id = (await node.SendAsync(node.AdminKey, "GET", "/v1/admin/keys"))
            .Json.GetProperty("keys")[0]
            .GetProperty("id")
            .GetString();
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.SendAsync($"gqk_{id}_{new string('A', 43)}", "GET", "/v1/topics")).Status);
        Assert.Equal(KafkaError.None, await AlterAsync(admin, new() { Deletions = [new() { Name = "ada", Mechanism = 1 }] }));
        Assert.False(await second.IsServedAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_delegated_manager_gains_nothing_from_a_later_role_grant_or_tenant()
    {
        const string Grant = """{"rules":[{"user":"ada","grantedRole":"admin"}]}""";
        await CreateAsync(admin, Acl(AclOperation.Alter) with { Kind = 4, Name = "kafka-cluster", Principal = "User:manager" });
        using KafkaWire manager = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("manager"));
        Assert.Equal(KafkaError.None, await AlterAsync(manager, new() { Upsertions = [Password("chosen")] }));
        Assert.Equal([KafkaError.None], await CreateAsync(manager, Acl(AclOperation.Read) with { Name = "later/orders" }));

        Assert.Equal("PRECONDITION_FAILED", await ErrorAsync("/v1/admin/acls", Grant));
        Assert.Equal("PRECONDITION_FAILED", await ErrorAsync("/v1/tenants", """{"name":"later"}"""));
        await AlterAsync(admin, new() { Upsertions = [Password("new")] });
        Assert.Null(await ErrorAsync("/v1/admin/acls", Grant));

        async Task<string?> ErrorAsync(string path, string body) =>
            (await new RestRequest("POST", path, body).SendAsync(node, node.AdminKey)).Error;
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_password_cannot_lock_out_the_API_keys_of_another_tenant()
    {
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"ada","tenant":"acme"}""");

        Assert.Equal(KafkaError.UnacceptableCredential, await AlterAsync(admin, new() { Upsertions = [Password("a")] }));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_password_and_the_users_of_a_tenant_do_not_share_a_name()
    {
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        Assert.Equal(KafkaError.None, await AlterAsync(admin, new() { Upsertions = [Password("a")] }));

        Reply key = await new RestRequest("POST", "/v1/admin/keys", """{"user":"ada","tenant":"acme"}""").SendAsync(node, node.AdminKey);

        Assert.Equal("PRECONDITION_FAILED", key.Error);
        Assert.Equal(
            KafkaError.UnacceptableCredential,
            await AlterAsync(admin, new() { Upsertions = [Password("a") with { Name = "acme/bob" }] })
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_default_quota_throttles_each_user_without_a_quota_separately()
    {
        Assert.Equal(KafkaError.InvalidRequest, await SetQuotaAsync(null, 0.5));
        Assert.Equal(KafkaError.None, await SetQuotaAsync(null, 1));
        Assert.Equal(KafkaError.None, await SetQuotaAsync("eve", 1e9));
        DescribeClientQuotasResponse defaults = await admin.AskAsync<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(
            ApiKey.DescribeClientQuotas,
            1,
            new() { Components = [new() { Type = "user", Match = 1 }] }
        );
        Assert.True(defaults.Entries is [{ Entity: [{ Name: null }], Limits: [{ Key: "producer_byte_rate", Value: 1 }] }]);
        foreach (string user in new[] { "ada", "bob", "eve" })
        {
            string key = await node.CreateKeyAsync(user, "producer");
            Assert.Equal((true, user == "eve"), (await PublishAsync(key), await PublishAsync(key)));
        }

        async Task<bool> PublishAsync(string key) =>
            (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{new string('x', 5000)}}"}""")).Status
            < HttpStatusCode.BadRequest;
    }

    private async Task<KafkaError> SetQuotaAsync(string? user, double rate)
    {
        AlterClientQuotasRequest request = new()
        {
            Entries =
            [
                new() { Entity = [new() { Type = "user", Name = user }], Changes = [new() { Key = "producer_byte_rate", Value = rate }] },
            ],
        };
        return (await admin.AskAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(ApiKey.AlterClientQuotas, 1, request))
            .Entries[0]
            .Error;
    }

    private static AlterUserScramCredentialsRequest.Upsertion Password(string password) =>
        new()
        {
            Name = "ada",
            Mechanism = 1,
            Iterations = 5000,
            Salt = [1, 2, 3],
            SaltedPassword = Rfc2898DeriveBytes.Pbkdf2(password.AsSpan(), [1, 2, 3], 5000, HashAlgorithmName.SHA256, 32),
        };

    private static async Task<KafkaError> AlterAsync(KafkaWire client, AlterUserScramCredentialsRequest request) =>
        (
            await client.AskAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
                ApiKey.AlterUserScramCredentials,
                0,
                request
            )
        )
            .Users[0]
            .Error;

    private static CreateAclsRequest.Acl Acl(AclOperation operation) =>
        new()
        {
            Kind = 2,
            Name = "orders",
            Match = AclBinding.Literal,
            Principal = "User:ada",
            Host = "*",
            Operation = (byte)operation,
            Permission = AclBinding.Allow,
        };

    private static async Task<KafkaError[]> CreateAsync(KafkaWire client, params CreateAclsRequest.Acl[] acls)
    {
        CreateAclsResponse response = await client.AskAsync<CreateAclsRequest, CreateAclsResponse>(
            ApiKey.CreateAcls,
            3,
            new() { Acls = acls }
        );
        return [.. response.Results.Select(static result => result.Error)];
    }

    private async Task<DeleteAclsResponse.Acl[]> DeleteAsync(string name, byte pattern = AclBinding.Literal, byte operation = 1)
    {
        DeleteAclsRequest request = new()
        {
            Filters =
            [
                new()
                {
                    Kind = 2,
                    Name = name,
                    Match = pattern,
                    Operation = operation,
                    Permission = 1,
                },
            ],
        };
        return (await admin.AskAsync<DeleteAclsRequest, DeleteAclsResponse>(ApiKey.DeleteAcls, 3, request)).Results[0].Deleted;
    }

    private static async Task<MetadataResponse.Topic> MetadataAsync(KafkaWire client)
    {
        MetadataRequest request = new()
        {
            Topics = [new() { Name = "orders" }],
            MayCreate = false,
            WithTopicRights = true,
        };
        return (await client.AskAsync<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 12, request)).Topics[0];
    }

    private static async Task<string> OperationsAsync(KafkaWire client)
    {
        int bits = (await MetadataAsync(client)).Rights;
        return string.Join(' ', Enum.GetValues<AclOperation>().Where(operation => (bits & (1 << (int)operation)) != 0));
    }
}
