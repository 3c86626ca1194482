using System.Net;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access;

/// <summary>The identity that the claims of a token yield, written as <c>user@tenant:role,role</c>.</summary>
[Trait("Speed", "Slow")]
public sealed class TokenClaimTests : IDisposable
{
    private const string Rejected = "rejected";

    private readonly TestIssuer issuer = new();

    public void Dispose() => issuer.Dispose();

    [Fact]
    public Task A_role_name_is_not_split_at_spaces() =>
        AssertIdentitiesAsync(
            ["auth.jwt-roles=Queue Viewers = viewer"],
            ("""{"sub":"ada","roles":["wiki admin"]}""", "ada@default:wiki admin"),
            ("""{"sub":"ada","roles":"wiki admin"}""", "ada@default:wiki admin"),
            ("""{"sub":"ada","roles":["Queue Viewers","producer"]}""", "ada@default:viewer,producer"),
            ("""{"sub":"ada"}""", "ada@default:"),
            ("""{"sub":"ada","roles":{"admin":true}}""", Rejected),
            ("""{"sub":"ada","roles":[["admin"]]}""", Rejected)
        );

    [Fact]
    public async Task The_client_accepts_a_token_with_many_groups()
    {
        await using SecureNode node = await SecureNode.StartAsync(issuer.Settings);
        await using Client.GoQueueClient client = node.Connect(
            issuer.Token($$"""{"sub":"ada","roles":["admin"],"groups":["{{new string('g', 10_000)}}"]}""")
        );

        Assert.Empty(await client.Admin.ListTopicsAsync());
    }

    [Fact]
    public Task A_scope_string_is_a_space_separated_list() =>
        AssertIdentitiesAsync(
            ["auth.jwt-roles-claim=scope"],
            ("""{"sub":"ada","scope":"producer  consumer"}""", "ada@default:producer,consumer"),
            ("""{"sub":"ada","scope":["wiki admin"]}""", "ada@default:wiki admin")
        );

    [Fact]
    public Task The_documented_Cognito_settings_give_a_service_its_roles()
    {
        issuer.Name = "https://cognito-idp.REGION.amazonaws.com/POOL-ID";
        IEnumerable<string> settings = File.ReadLines(Path.Combine(Repository.Root, "docs", "operate", "authentication.md"))
            .Single(static line => line.StartsWith("| Amazon Cognito", StringComparison.Ordinal))
            .Split('`')
            .Where(static code => code.StartsWith("jwt-", StringComparison.Ordinal) && code.Contains(": ", StringComparison.Ordinal))
            .Select(static code => "auth." + code.Replace(": ", "=", StringComparison.Ordinal));

        return AssertIdentitiesAsync(
            [.. settings],
            ("""{"sub":"app","client_id":"CLIENT-ID","scope":"goqueue/publish goqueue/consume"}""", "app@default:producer,consumer"),
            ("""{"sub":"app","client_id":"OTHER-CLIENT-ID","scope":"goqueue/consume"}""", "app@default:consumer"),
            ("""{"sub":"app","client_id":"unlisted","scope":"goqueue/consume"}""", Rejected)
        );
    }

    [Fact]
    public Task A_missing_or_unreadable_claim_rejects_the_token() =>
        AssertIdentitiesAsync(
            ["auth.jwt-roles-claim=groups", "auth.jwt-tenant-claim=org"],
            ("""{"sub":"ada","org":"acme","groups":[]}""", "ada@acme:"),
            ("""{"sub":"ada","org":["acme"],"groups":[]}""", "ada@acme:"),
            ("""{"sub":"ada","groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":null,"groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":"","groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":[],"groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":["default","acme"],"groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":{"name":"acme"},"groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":"unknown","groups":["admin"]}""", Rejected),
            ("""{"sub":"ada","org":"acme"}""", Rejected),
            ("""{"sub":"a\u001bda","org":"acme","groups":[]}""", Rejected),
            ("""{"org":"acme","groups":[]}""", Rejected)
        );

    [Fact]
    public Task Every_claim_can_be_nested_and_names_can_contain_dots() =>
        AssertIdentitiesAsync(
            [
                "auth.jwt-user-claim=user.name",
                "auth.jwt-tenant-claim=https://a.example/app.org.id",
                "auth.jwt-roles-claim=access.my.client.roles",
            ],
            (
                """{"user":{"name":"ada"},"https://a.example/app":{"org":{"id":"acme"}},"access":{"my.client":{"roles":["a b"]}}}""",
                "ada@acme:a b"
            ),
            ("""{"user.name":42,"https://a.example/app.org.id":"acme","access.my.client.roles":"viewer"}""", "42@acme:viewer"),
            ("""{"user":"{\"name\":\"ada\"}","https://a.example/app.org.id":"acme","access.my.client.roles":[]}""", "ada@acme:"),
            ("""{"user":{"name":["ada","bob"]},"https://a.example/app.org.id":"acme","access.my.client.roles":[]}""", Rejected),
            ("""{"user":"{","https://a.example/app.org.id":"acme","access.my.client.roles":[]}""", Rejected),
            ("""{"user.name":"ada","https://a.example/app":"acme","access.my.client.roles":[]}""", Rejected)
        );

    [Fact]
    public Task Claim_values_are_mapped_to_exactly_one_tenant() =>
        AssertIdentitiesAsync(
            ["auth.jwt-tenant-claim=tid", "auth.jwt-tenants=6F9619FF-8B86-D011-B42D-00C04FC964FF=acme, Acme Inc = acme, staff=default"],
            ("""{"sub":"ada","tid":"6f9619ff-8b86-d011-b42d-00c04fc964ff"}""", "ada@acme:"),
            ("""{"sub":"ada","tid":["other","Acme Inc","6F9619FF-8B86-D011-B42D-00C04FC964FF"]}""", "ada@acme:"),
            ("""{"sub":"ada","tid":"staff"}""", "ada@default:"),
            ("""{"sub":"ada","tid":["staff","Acme Inc"]}""", Rejected),
            ("""{"sub":"ada","tid":"default"}""", Rejected),
            ("""{"sub":"ada","tid":"acme"}""", Rejected)
        );

    [Theory]
    [InlineData("auth.jwt-tenants=a=acme", "set auth.jwt-tenant-claim")]
    [InlineData("auth.jwt-tenants=a=Not Valid", "value=tenant")]
    [InlineData("auth.jwt-tenants=a=acme,a=beta", "value=tenant")]
    public void An_invalid_tenant_mapping_is_a_configuration_error(string setting, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<InvalidOperationException>(() => TestNode.Options("unused", [setting])).Message,
            StringComparison.Ordinal
        );

    private async Task AssertIdentitiesAsync(string[] settings, params (string Claims, string Identity)[] cases)
    {
        await using SecureNode node = await SecureNode.StartAsync([.. issuer.Settings, .. settings]);
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        foreach ((string claims, string identity) in cases)
        {
            Assert.Equal((claims, identity), (claims, IdentityOf(await node.SendAsync(issuer.Token(claims), "GET", "/v1/session"))));
        }
    }

    private static string IdentityOf(RestAnswer session)
    {
        if (session.Status == HttpStatusCode.Unauthorized)
        {
            return Rejected;
        }

        string tenant = session.Json.TryGetProperty("tenant", out System.Text.Json.JsonElement name) ? name.ToString() : "default";
        return $"{session.Json.GetProperty("user")}@{tenant}:{string.Join(',', session.Json.GetProperty("roles").EnumerateArray())}";
    }
}
