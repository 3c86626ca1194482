using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Grpc;
using GoQueue.Testing;
using Grpc.Core;

namespace GoQueue.Server.Tests.Compatibility;

/// <summary>
/// Sends each request of the access matrix, and variants of it, and compares the responses with the recorded ones. Each test has its own
/// node and sends one request at a time, so every request meets the same state in every run.
/// </summary>
[Trait("Kind", "Contract")]
[Trait("Speed", "Slow")]
public sealed class TranscriptContractTests : IAsyncLifetime
{
    private const string InvalidText = "not valid!";

    private readonly TenantCluster cluster = new();
    private readonly List<string> lines = [];

    private delegate Task<Response> Sender(Request request, string key, ResponseMask mask);

    public Task InitializeAsync() => cluster.InitializeAsync();

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task The_REST_responses_are_the_recorded_ones()
    {
        JsonNode paths = JsonNode.Parse((await cluster.AsAdminAsync("GET", "/openapi/v1.json")).GetRawText())!["paths"]!;

        // The console's files exist only if Node.js was available to the build.
        foreach (Call call in RestCalls.All.Where(static call => !call.Name.StartsWith("GET /console/", StringComparison.Ordinal)))
        {
            RestRequest template = (RestRequest)call.Build(static name => name.ToUpperInvariant());
            lines.Add($"{template.Method} {template.Path} {template.Body}".TrimEnd());
            JsonNode? operation = paths[call.Name.Split(' ')[1]]?[template.Method.ToLowerInvariant()];
            await RecordAsync(call, RestVariants(template, operation), SendRestAsync);
        }

        ContractSnapshot.Verify("transcript-rest.txt", string.Join('\n', lines));
    }

    [Fact]
    public async Task The_gRPC_responses_are_the_recorded_ones()
    {
        using GrpcWireClient client = new(new Uri($"http://{cluster.Node.Node.Host.Addresses.Grpc}"));
        IMethod[] unary = [.. GrpcRequest.Methods(cluster.Node).Where(static method => method.Type == MethodType.Unary)];
        foreach (Call call in GrpcCalls.All.Where(call => unary.Any(method => method.FullName == call.Name)))
        {
            GrpcRequest template = (GrpcRequest)call.Build(static name => name.ToUpperInvariant());
            lines.Add($"{template.Method} {template.Json}");
            MessageDescriptor[] types = template.MessageTypes(cluster.Node);
            await RecordAsync(call, GrpcVariants(types[0]), async (request, key, mask) =>
            {
                IMessage message = JsonParser.Default.Parse(((GrpcRequest)request).Json, types[0]);
                return Describe(await client.CallAsync(call.Name, message, ("authorization", $"Bearer {key}")), types[1], mask);
            });
        }

        ContractSnapshot.Verify("transcript-grpc.txt", string.Join('\n', lines));
    }

    private static IEnumerable<Variant> RestVariants(RestRequest template, JsonNode? operation)
    {
        if (template.Body is not null)
        {
            yield return Rest("invalid body", static request => request with { Body = "[1]" });
            yield return Rest("unknown field", static request => request with { Body = WithField(request.Body!, "bogus", 1) });
        }

        if (template.Body is not (null or "{}"))
        {
            yield return Rest("empty body", static request => request with { Body = "{}" });
        }

        IEnumerable<string> parameters =
            from parameter in operation?["parameters"]?.AsArray() ?? []
            where (string?)parameter["in"] == "query"
            select (string)parameter["name"]!;
        foreach (string name in parameters.Order(StringComparer.Ordinal))
        {
            yield return Rest($"invalid {name}", request => WithQuery(request, name, InvalidText));
        }

        yield return Rest("unknown parameter", static request => WithQuery(request, "bogus", "1"));
        if (template.Method != "GET")
        {
            yield return Rest("dry run", static request => WithQuery(request, "dryRun", "true"));
        }

        static Variant Rest(string name, Func<RestRequest, RestRequest> change) => new(name, request => change((RestRequest)request));
    }

    private IEnumerable<Variant> GrpcVariants(MessageDescriptor type)
    {
        // This text is a valid transactional id, so it is unique and names a scene that does not exist.
        yield return Fill("invalid strings", $"{InvalidText} {lines.Count}-0-x", FieldType.String);
        yield return Fill("negative numbers", -7, FieldType.Int32, FieldType.Int64);
        yield return new Variant("empty request", static request => (GrpcRequest)request with { Json = "{}" });

        Variant Fill(string name, JsonNode value, params FieldType[] kinds) =>
            new(name, request =>
                type.Fields.InFieldNumberOrder()
                    .Where(field => kinds.Contains(field.FieldType) && !field.IsRepeated && field.RealContainingOneof is null)
                    .Aggregate((GrpcRequest)request, (filled, field) =>
                        filled with
                        {
                            Json = WithField(filled.Json, field.JsonName, value),
                        }
                    )
            );
    }

    private static string WithField(string json, string name, JsonNode value)
    {
        JsonNode fields = JsonNode.Parse(json)!;
        fields[name] = value.DeepClone();
        return fields.ToJsonString();
    }

    private static RestRequest WithQuery(RestRequest request, string name, string value)
    {
        string[] parts = request.Path.Split('?', '&');
        IEnumerable<string> others = parts.Skip(1).Where(part => !part.StartsWith(name + "=", StringComparison.Ordinal));
        return request with { Path = $"{parts[0]}?{string.Join('&', others.Append($"{name}={Uri.EscapeDataString(value)}"))}" };
    }

    private async Task RecordAsync(Call call, IEnumerable<Variant> variants, Sender send)
    {
        string[] needed = [.. call.Named(), .. call.Given];
        string admin = cluster.Keys[Roles.Admin];
        Dictionary<string, string> firstWith = new(StringComparer.Ordinal);
        Scene scene = await cluster.DefaultScene().WithAsync(needed);

        await AddAsync("valid", Valid(), admin);
        await AddAsync("no permission", Valid(), cluster.Keys[Roles.NoRole]);
        foreach (Variant variant in variants.Prepend(new("missing resource", _ => call.Build(Missing))))
        {
            Request request = variant.Change(Valid());
            if (request != Valid())
            {
                await AddAsync(variant.Name, request, admin);
            }
        }

        await ReplaceSceneAsync(cluster.AcmeScene());
        Add("tenant", await send(Valid(), cluster.AcmeAdmin, new ResponseMask(call, scene.Number)));
        await scene.DisposeAsync();
        lines.Add(string.Empty);

        Request Valid() => call.Build(name => scene[name]);

        // Keeps the names of resources that the call creates, and values that are not resources.
        string Missing(string name) =>
            name switch
            {
                "redrive" or "runningRedrive" or "rule" or "schemaId" or "producer" => "999999",
                "node" or "key" or "tenant" or "guid" or "traceId" => "missing",
                _ when scene.Names.Contains(scene[name]) && !name.StartsWith("new", StringComparison.Ordinal) => "missing-" + scene[name],
                _ => scene[name],
            };

        async Task AddAsync(string name, Request request, string key)
        {
            Response response = await send(request, key, new ResponseMask(call, scene.Number));
            Add(name, response);
            if (response.IsSuccess && !call.IsRead)
            {
                await ReplaceSceneAsync(cluster.DefaultScene());
            }
        }

        void Add(string name, Response response) =>
            lines.Add(
                $"  {name}: {(firstWith.TryAdd(response.Text, name) ? response.Text : $"same as {firstWith[response.Text]}")}".TrimEnd()
            );

        async Task ReplaceSceneAsync(Scene next)
        {
            await scene.DisposeAsync();
            scene = await next.WithAsync(needed);
        }
    }

    private async Task<Response> SendRestAsync(Request request, string key, ResponseMask mask)
    {
        using HttpResponseMessage response = await ((RestRequest)request).ExchangeAsync(cluster.Node, key);
        string body = await response.Content.ReadAsStringAsync();
        bool isJson = response.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) == true;
        string headers = ResponseMask.Headers(
            response.Headers.Concat(response.Content.Headers).Select(static header => (header.Key, string.Join(',', header.Value)))
        );
        string shown =
            body.Length == 0 ? string.Empty
            : isJson ? mask.Json(body, response.IsSuccessStatusCode)
            : "(not JSON)";
        return new Response(response.IsSuccessStatusCode, $"{(int)response.StatusCode} {headers} {shown}");
    }

    private static Response Describe(GrpcAnswer response, MessageDescriptor type, ResponseMask mask)
    {
        // With default values, the presence of a field does not depend on whether a measurement is zero.
        JsonFormatter formatter = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));
        bool isSuccess = response.Status == StatusCode.OK;
        string body = isSuccess
            ? mask.Json(formatter.Format(type.Parser.ParseFrom(Assert.Single(response.Messages))), isSuccess)
            : ResponseMask.Text(response.Message);
        string headers = ResponseMask.Headers(response.Headers.Select(static header => (header.Key, string.Join(',', header))));
        return new Response(isSuccess, $"{response.Status} {headers} {body}");
    }

    private sealed record Variant(string Name, Func<Request, Request> Change);

    private sealed record Response(bool IsSuccess, string Text);
}
