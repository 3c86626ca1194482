using System.Text.Json;
using GoQueue.Server.Tests.Access.Matrix;

namespace GoQueue.Server.Tests.Access;

/// <summary>Tenants share the schema registry and its ids.</summary>
[Trait("Speed", "Slow")]
public sealed class SchemaIsolationTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private SecureNode Node => cluster.Node;

    [Fact]
    public async Task Importing_the_highest_id_blocks_neither_registration_nor_import()
    {
        await SendAsync(cluster.BetaAdmin, "PUT", "/schemas/mode/moved", new { mode = "IMPORT" });
        await SendAsync(cluster.BetaAdmin, "POST", "/schemas/subjects/moved/versions", new { schema = "\"long\"", id = int.MaxValue });

        int first = await RegisterAsync(cluster.AcmeAdmin, "first", "\"double\"");
        await SendAsync(cluster.AcmeAdmin, "DELETE", "/schemas/subjects/first");
        await SendAsync(cluster.AcmeAdmin, "DELETE", "/schemas/subjects/first?permanent=true");
        int second = await RegisterAsync(cluster.AcmeAdmin, "second", "\"float\"");
        await SendAsync(cluster.AcmeAdmin, "PUT", "/schemas/mode/moved", new { mode = "IMPORT" });
        await SendAsync(cluster.AcmeAdmin, "POST", "/schemas/subjects/moved/versions", new { schema = "\"long\"", id = 5000 });

        Assert.NotEqual(first, second);
        Assert.Equal(
            "\"float\"",
            (await SendAsync(cluster.AcmeAdmin, "GET", $"/schemas/schemas/ids/{second}")).GetProperty("schema").GetString()
        );
        Assert.Equal(
            "\"long\"",
            (await SendAsync(cluster.AcmeAdmin, "GET", "/schemas/schemas/ids/5000")).GetProperty("schema").GetString()
        );
    }

    [Fact]
    public async Task Two_tenants_with_the_same_schema_share_neither_its_id_nor_its_comments()
    {
        const string Schema = """syntax = "proto3"; message Order { int32 id = 1; }""";
        int acme = await RegisterAsync(cluster.AcmeAdmin, "orders", $"// {Scene.Secret}\n{Schema}", "PROTOBUF");
        int beta = await RegisterAsync(cluster.BetaAdmin, "orders", Schema, "PROTOBUF");

        Assert.NotEqual(acme, beta);
        Assert.Equal(beta, await RegisterAsync(cluster.BetaAdmin, "orders", Schema, "PROTOBUF"));
        Assert.Equal(beta, await RegisterAsync(cluster.BetaAdmin, "returns", Schema, "PROTOBUF"));
        JsonElement found = await SendAsync(
            cluster.BetaAdmin,
            "POST",
            "/schemas/subjects/orders",
            new { schema = Schema, schemaType = "PROTOBUF" }
        );
        Assert.Equal((beta, 1), (found.GetProperty("id").GetInt32(), found.GetProperty("version").GetInt32()));
        Assert.DoesNotContain(Scene.Secret, found.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schema_cannot_reference_the_subject_of_another_tenant()
    {
        await RegisterAsync(cluster.AcmeAdmin, "base", """{"type":"record","name":"Base","fields":[]}""");
        const string Schema = """{\"type\":\"array\",\"items\":\"Base\"}""";
        const string References = """[{"name":"Base","subject":"acme/base","version":1}]""";
        RestRequest rest = new("POST", "/schemas/subjects/spy/versions", $$"""{"schema":"{{Schema}}","references":{{References}}}""");
        GrpcRequest grpc = new("/goqueue.v1.Schemas/Register", $$"""{"subject":"spy","text":"{{Schema}}","references":{{References}}}""");

        Assert.Equal("40301", (await rest.SendAsync(Node, cluster.Outsider)).Error);
        Assert.Equal(Reply.Denied, (await grpc.SendAsync(Node, cluster.Outsider)).Error);
        Assert.Null((await rest.SendAsync(Node, Node.AdminKey)).Error);
    }

    [Fact]
    public async Task Validation_and_decoding_treat_the_schema_id_of_another_tenant_as_unknown()
    {
        await using Scene foreign = await cluster.AcmeScene().WithAsync("subject");
        await using Scene own = await cluster.DefaultScene().WithAsync("topic", "subject");
        string path = $"/v1/topics/{own["topic"]}";
        JsonElement stored = await Publish(foreign).RunAsync(Node, cluster.Outsider);

        RestRequest decode = new("GET", $"{path}/partitions/0/messages/{stored.GetProperty("offset")}/decoded");
        Assert.Equal("UNKNOWN_SCHEMA", (await decode.SendAsync(Node, cluster.Outsider)).Error);

        await SendAsync(cluster.Outsider, "PATCH", path, new { schemaValidation = "enforce" });
        await Testing.Eventually.TrueAsync(
            async () => (await Publish(own).SendAsync(Node, cluster.Outsider)).Text.Contains(Scene.Secret, StringComparison.Ordinal),
            "the topic validates, and the error names the missing field"
        );
        Reply rejected = await Publish(foreign).SendAsync(Node, cluster.Outsider);
        Assert.Contains($"no schema has the id {foreign["schemaId"]}", rejected.Text, StringComparison.Ordinal);

        RestRequest Publish(Scene of) =>
            new("POST", $"{path}/publish", $$$"""{"value":{},"headers":{"schema-id":"{{{of["schemaId"]}}}"}}""");
    }

    [Fact]
    public async Task Validation_and_decoding_do_not_reveal_a_denied_schema()
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("topic");
        (string user, string path) = ($"user-{scene.Number}", $"/v1/topics/{scene["topic"]}");
        string schema = $$"""{"type":"record","name":"R{{scene.Number}}","fields":[{"name":"salary","type":"int"}]}""";
        int id = await RegisterAsync(Node.AdminKey, user, schema);
        string key = await Node.CreateKeyAsync(user, "producer", "consumer");
        JsonElement stored = await Publish("AA==").RunAsync(Node, key);
        RestRequest decode = new("GET", $"{path}/partitions/0/messages/{stored.GetProperty("offset")}/decoded");
        await SendAsync(Node.AdminKey, "PATCH", path, new { schemaValidation = "enforce" });
        await Testing.Eventually.TrueAsync(
            async () => (await Publish("gA==").SendAsync(Node, key)).Text.Contains("salary", StringComparison.Ordinal),
            "the error names the field"
        );
        Assert.Contains("salary", (await decode.SendAsync(Node, key)).Text, StringComparison.Ordinal);

        await Node.AddRuleAsync($$"""{"user":"{{user}}","deny":true,"actions":["all"],"resource":"schema","name":"{{user}}"}""");

        Assert.Equal("UNKNOWN_SCHEMA", (await decode.SendAsync(Node, key)).Error);
        Reply rejected = await Publish("gA==").SendAsync(Node, key);
        Assert.Equal("SCHEMA_MISMATCH", rejected.Error);
        Assert.DoesNotContain("salary", rejected.Text, StringComparison.Ordinal);

        RestRequest Publish(string value) =>
            new("POST", $"{path}/publish", $$$"""{"valueBase64":"{{{value}}}","headers":{"schema-id":"{{{id}}}"}}""");
    }

    [Fact]
    public async Task A_tenant_lists_its_subjects_by_a_prefix_of_its_own_names()
    {
        await using Scene scene = await cluster.AcmeScene().WithAsync("subject");

        Reply reply = await new GrpcRequest("/goqueue.v1.Schemas/List", """{"prefix":"subject"}""").SendAsync(Node, cluster.AcmeAdmin);

        Assert.Contains(scene["subject"], reply.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/schemas/config", "compatibilityLevel", "BACKWARD")]
    [InlineData("/schemas/mode", "mode", "READWRITE")]
    public async Task A_tenant_admin_reads_the_global_settings_but_cannot_change_them(string path, string field, string expected)
    {
        Assert.Equal(expected, (await SendAsync(cluster.AcmeAdmin, "GET", path)).GetProperty(field).GetString());
        Assert.Equal(Reply.Denied, (await new RestRequest("DELETE", path).SendAsync(Node, cluster.AcmeAdmin)).Error);
    }

    [Theory]
    [InlineData("by-topic", "topic-name", "by-topic-value")]
    [InlineData("by-record", "record-name", "Invoice")]
    [InlineData("by-both", "topic-record-name", "by-both-Invoice")]
    [InlineData("by-subject", "subject:invoices", "invoices")]
    public async Task A_required_subject_is_resolved_in_the_tenant_of_the_topic(string name, string schemaSubject, string subject)
    {
        const string Schema = """{"title":"Invoice"}""";
        await SendAsync(
            cluster.AcmeAdmin,
            "POST",
            "/v1/topics",
            new
            {
                name,
                partitions = 1,
                schemaValidation = "enforce",
                schemaSubject,
            }
        );
        int id = await RegisterAsync(cluster.AcmeAdmin, "unrelated", Schema, "JSON");
        await RegisterAsync(Node.AdminKey, subject, Schema, "JSON");
        RestRequest publish = new("POST", $"/v1/topics/{name}/publish", $$$"""{"value":{},"headers":{"schema-id":"{{{id}}}"}}""");

        Assert.Equal("SCHEMA_MISMATCH", (await publish.SendAsync(Node, cluster.AcmeAdmin)).Error);

        await RegisterAsync(cluster.AcmeAdmin, subject, Schema, "JSON");
        Assert.Null((await publish.SendAsync(Node, cluster.AcmeAdmin)).Error);
    }

    private async Task<int> RegisterAsync(string key, string subject, string schema, string schemaType = "AVRO") =>
        (await SendAsync(key, "POST", $"/schemas/subjects/{subject}/versions", new { schema, schemaType })).GetProperty("id").GetInt32();

    private Task<JsonElement> SendAsync(string key, string method, string path, object? body = null) =>
        new RestRequest(method, path, body is null ? null : JsonSerializer.Serialize(body)).RunAsync(Node, key);
}
