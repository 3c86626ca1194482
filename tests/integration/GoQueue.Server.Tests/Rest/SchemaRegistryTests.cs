using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>The registry as its clients call it (rules S6, S7).</summary>
public sealed class SchemaRegistryTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string OneField = """{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}""";
    private const string TwoFields =
        """{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"note","type":"string","default":""}]}""";
    private const string OtherType = """{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}""";

    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task A_schema_is_registered_once_and_found_by_its_id()
    {
        const string once = """{"type":"fixed","name":"Once","size":4}""";
        JsonElement first = await SendAsync(
            "POST",
            "/subjects/once-value/versions?normalize=False",
            Body(once, ",\"metadata\":null,\"ruleSet\":null")
        );
        JsonElement again = await SendAsync("POST", "/subjects/once-value/versions", Body(once));
        JsonElement elsewhere = await SendAsync("POST", "/subjects/twice-value/versions", Body(once));
        int id = first.GetProperty("id").GetInt32();

        Assert.Equal((id, id), (again.GetProperty("id").GetInt32(), elsewhere.GetProperty("id").GetInt32()));
        Assert.Equal(once, (await SendAsync("GET", $"/schemas/ids/{id}?subject=once-value")).GetProperty("schema").GetString());
        Assert.Equal(id, (await SendAsync("GET", $"/schemas/guids/{first.GetProperty("guid").GetString()}")).GetProperty("id").GetInt32());
        Assert.Equal(1, (await SendAsync("POST", "/subjects/once-value?deleted=False", Body(once))).GetProperty("version").GetInt32());
        Assert.Equal(
            """[{"subject":"once-value","version":1},{"subject":"twice-value","version":1}]""",
            (await SendAsync("GET", $"/schemas/ids/{id}/versions")).GetRawText()
        );
    }

    [Fact]
    public async Task An_incompatible_schema_is_refused_with_the_reason()
    {
        await SendAsync("POST", "/subjects/strict/versions", Body(OneField));

        JsonElement refused = await SendAsync("POST", "/subjects/strict/versions", Body(OtherType), HttpStatusCode.Conflict);
        JsonElement check = await SendAsync("POST", "/compatibility/subjects/strict/versions/latest?verbose=True", Body(OtherType));

        Assert.Contains(
            "/id/: the writer may write int, but the reader expects string",
            refused.GetProperty("message").GetString(),
            StringComparison.Ordinal
        );
        Assert.False(check.GetProperty("is_compatible").GetBoolean());
        Assert.Contains("the writer may write int", check.GetProperty("messages")[0].GetString(), StringComparison.Ordinal);
        Assert.True(
            (await SendAsync("POST", "/compatibility/subjects/strict/versions", Body(TwoFields))).GetProperty("is_compatible").GetBoolean()
        );

        await SendAsync("PUT", "/config/strict", """{"compatibility":"NONE"}""");
        Assert.Equal(2, (await SendAsync("POST", "/subjects/strict/versions", Body(OtherType))).GetProperty("version").GetInt32());
    }

    [Theory]
    [InlineData("GET", "/subjects/none/versions", null, 404, 40401)]
    [InlineData("GET", "/subjects/codes/versions/9", null, 404, 40402)]
    [InlineData("GET", "/schemas/ids/999999", null, 404, 40403)]
    [InlineData("DELETE", "/subjects/codes?permanent=true", null, 404, 40405)]
    [InlineData("DELETE", "/subjects/codes/versions/1?permanent=true", null, 404, 40407)]
    [InlineData("GET", "/config/codes", null, 404, 40408)]
    [InlineData("GET", "/mode/codes", null, 404, 40409)]
    [InlineData("POST", "/subjects/codes/versions", """{"schema":"{"}""", 422, 42201)]
    [InlineData("POST", "/subjects/codes/versions", """{"schema":"\"int\"","ruleSet":{}}""", 422, 42201)]
    [InlineData("GET", "/subjects/codes/versions/first", null, 422, 42202)]
    [InlineData("PUT", "/config", """{"compatibility":"SOME"}""", 422, 42203)]
    [InlineData("PUT", "/mode", """{"mode":"SOME"}""", 422, 42204)]
    [InlineData("PUT", "/mode/codes", """{"mode":"IMPORT"}""", 422, 42205)]
    [InlineData("POST", "/subjects/:.other:codes/versions", """{"schema":"\"int\""}""", 422, 42208)]
    [InlineData("GET", "/nothing", null, 404, 404)]
    public async Task Refusals_have_the_numbers_that_clients_know(string method, string path, string? body, int status, int code)
    {
        await SendAsync("POST", "/subjects/codes/versions", Body(OneField));

        Assert.Equal(code, (await SendAsync(method, path, body, (HttpStatusCode)status)).GetProperty("error_code").GetInt32());
    }

    /// <summary>Method: what is named listens here, and nobody calls.</summary>
    [Fact]
    public async Task Nothing_is_fetched_for_a_schema()
    {
        using TcpListener other = new(IPAddress.Loopback, 0);
        other.Start();
        string address = $"http://{other.LocalEndpoint}/other.json";
        foreach (
            string schema in new[]
            {
                $$"""{"$ref":"{{address}}"}""",
                $$"""{"$schema":"{{address}}","type":"integer"}""",
                $$"""{"$id":"{{address}}","$ref":"more.json#/a"}""",
            }
        )
        {
            using StringContent body = new(Body(schema, ",\"schemaType\":\"JSON\""), Encoding.UTF8, "application/json");
            using HttpResponseMessage answer = await node.Http.PostAsync(
                new Uri("/schemas/subjects/remote/versions", UriKind.Relative),
                body
            );
            Assert.True(
                schema.Contains("$schema", StringComparison.Ordinal) || answer.StatusCode == HttpStatusCode.UnprocessableEntity,
                await answer.Content.ReadAsStringAsync()
            );
        }

        Assert.False(other.Pending());
    }

    [Theory]
    [InlineData(2 << 20, "the limit is 1048576")]
    [InlineData(5 << 20, "http.max-body-bytes")]
    [Trait("Speed", "Slow")]
    public async Task A_huge_schema_is_refused_with_what_is_allowed(int length, string allowed)
    {
        JsonElement refused = await SendAsync(
            "POST",
            "/subjects/huge/versions",
            Body($$"""{"description":"{{new string('x', length)}}"}""", ",\"schemaType\":\"JSON\""),
            HttpStatusCode.UnprocessableEntity
        );

        Assert.Contains(allowed, refused.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subject_may_have_a_slash_and_case_counts()
    {
        await SendAsync("POST", "/subjects/shop%2FOrder%20%C3%BC/versions", Body(OneField));
        await SendAsync("POST", "/subjects/shop%252FOrder/versions", Body(OneField));

        Assert.Equal(
            "shop/Order ü",
            (await SendAsync("GET", "/subjects/shop%2FOrder%20%C3%BC/versions/latest")).GetProperty("subject").GetString()
        );
        Assert.Equal("""["shop%2FOrder","shop/Order ü"]""", (await SendAsync("GET", "/subjects?subjectPrefix=shop")).GetRawText());
        await SendAsync("GET", "/subjects/shop%2Forder%20%C3%BC/versions", null, HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Deleted_schemas_are_read_by_id_until_they_are_gone_and_ids_never_come_back()
    {
        int id = (await SendAsync("POST", "/subjects/gone/versions", Body("\"bytes\""))).GetProperty("id").GetInt32();

        Assert.Equal("[1]", (await SendAsync("DELETE", "/subjects/gone")).GetRawText());
        Assert.Equal("\"bytes\"", (await SendAsync("GET", $"/schemas/ids/{id}")).GetProperty("schema").GetString());
        Assert.Equal(
            40404,
            (await SendAsync("DELETE", "/subjects/gone", null, HttpStatusCode.NotFound)).GetProperty("error_code").GetInt32()
        );
        Assert.Equal(2, (await SendAsync("POST", "/subjects/gone/versions", Body("\"bytes\""))).GetProperty("version").GetInt32());

        await SendAsync("DELETE", "/subjects/gone");
        Assert.Equal("[1,2]", (await SendAsync("DELETE", "/subjects/gone?permanent=true")).GetRawText());
        await SendAsync("GET", $"/schemas/ids/{id}", null, HttpStatusCode.NotFound);
        Assert.True((await SendAsync("POST", "/subjects/gone/versions", Body("\"bytes\""))).GetProperty("id").GetInt32() > id);
    }

    [Fact]
    public async Task What_is_referenced_stays()
    {
        await SendAsync("POST", "/subjects/money/versions", """{"schemaType":"JSON","schema":"{\"type\":\"integer\"}"}""");
        int user = (
            await SendAsync(
                "POST",
                "/subjects/price/versions",
                """{"schemaType":"JSON","schema":"{\"$ref\":\"money.json\"}","references":[{"name":"money.json","subject":"money","version":1}]}"""
            )
        )
            .GetProperty("id")
            .GetInt32();

        Assert.Equal(
            42206,
            (await SendAsync("DELETE", "/subjects/money", null, HttpStatusCode.UnprocessableEntity)).GetProperty("error_code").GetInt32()
        );
        Assert.Equal($"[{user}]", (await SendAsync("GET", "/subjects/money/versions/1/referencedby")).GetRawText());
        Assert.Equal(
            42201,
            (
                await SendAsync(
                    "POST",
                    "/subjects/price/versions",
                    """{"schema":"\"a.B\"","references":[{"name":"a.B","subject":"none","version":1}]}""",
                    HttpStatusCode.UnprocessableEntity
                )
            )
                .GetProperty("error_code")
                .GetInt32()
        );
        await SendAsync("DELETE", "/subjects/price");
        await SendAsync("DELETE", "/subjects/money");
    }

    [Fact]
    public async Task Schemas_of_another_registry_keep_their_ids()
    {
        await SendAsync("PUT", "/mode/moved", """{"mode":"IMPORT"}""");
        JsonElement moved = await SendAsync("POST", "/subjects/moved/versions", """{"schema":"\"double\"","id":70000,"version":4}""");
        await SendAsync("PUT", "/mode/moved", """{"mode":"READWRITE"}""");

        Assert.Equal((70_000, 4), (moved.GetProperty("id").GetInt32(), moved.GetProperty("version").GetInt32()));
        Assert.True((await SendAsync("POST", "/subjects/later/versions", Body("\"float\""))).GetProperty("id").GetInt32() > 70_000);
    }

    [Fact]
    public async Task The_default_context_and_empty_metadata_are_accepted()
    {
        const string schema = """{"type":"fixed","name":"Qualified","size":4}""";
        await SendAsync("POST", "/subjects/:.:qualified/versions", Body(schema, ""","metadata":{}"""));
        await SendAsync(
            "POST",
            "/subjects/qualified/versions",
            Body(schema, ""","metadata":{"properties":{"owner":"ada"}}"""),
            HttpStatusCode.UnprocessableEntity
        );

        Assert.Equal("""["qualified"]""", (await SendAsync("GET", "/subjects?subjectPrefix=:.:qual")).GetRawText());
        JsonElement scope = (await SendAsync("GET", "/v1/metadata/id")).GetProperty("scope");
        Assert.NotEmpty(scope.GetProperty("clusters").GetProperty("kafka-cluster").GetString()!);
    }

    private static string Body(string schema, string more = "") => $$"""{"schema":{{JsonSerializer.Serialize(schema)}}{{more}}}""";

    private async Task<JsonElement> SendAsync(string method, string path, string? body = null, HttpStatusCode status = HttpStatusCode.OK)
    {
        RestAnswer answer = await node.SendAsync(method, "/schemas" + path, body, "application/vnd.schemaregistry.v1+json");
        Assert.True(status == answer.Status, $"{method} {path}: {answer.Status} {answer.Json}");
        return answer.Json;
    }
}
