using System.Collections.Concurrent;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Sqs.Serving;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using KafkaApi = GoQueue.Kafka.Protocol.Api;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>
/// Sends a valid request of every REST route, gRPC method, Kafka API and SQS operation as every kind of caller. The denied callers go first, and an
/// allowed caller then sends the same request, which must succeed. A denial therefore cannot be a validation error in disguise.
/// </summary>
public sealed class AccessMatrixTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private static readonly Call[] All = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All, .. SqsCalls.All, .. SnsCalls.All];

    private readonly ConcurrentQueue<string> faults = [];

    private SecureNode Node => cluster.Node;

    [Fact]
    public void Every_route_method_and_Kafka_request_has_an_entry()
    {
        IEnumerable<string> routes =
            from endpoint in Node.Node.Host.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            where endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is null
            from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"]
            where method != "HEAD" // runs the handler of GET
            select $"{method} {endpoint.RoutePattern.RawText}";
        string[] served =
        [
            .. routes,
            .. GrpcRequest.Methods(Node).Select(static method => method.FullName),
            .. KafkaApi.All.Select(static api => api.Name),
            .. SqsOperation.All.Select(static operation => operation.Title),
        ];
        string[] listed = [.. All.Select(static call => call.Name)];

        Assert.Empty(
            served
                .Except(listed)
                .Select(static name => $"add an entry for {name} to RestCalls, GrpcCalls, KafkaCalls, SqsCalls or SnsCalls")
        );
        Assert.Empty(listed.Except(served));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Only_public_calls_work_without_a_credential_or_with_a_revoked_one()
    {
        // One scene serves all calls, which run concurrently because the broker delays its response to repeated authentication failures.
        await using Scene scene = await cluster.DefaultScene().WithAsync(All.SelectMany(static call => call.Named()));
        string revoked = await cluster.CreateKeyAsync("default", "admin");
        await new RestRequest("GET", "/v1/session").RunAsync(Node, revoked);
        Dictionary<Call, KafkaWire> open = [];
        foreach (Call call in KafkaCalls.All.Where(static call => call.Allowed != Roles.Public && call.Name != "SaslAuthenticate"))
        {
            open[call] = await KafkaCall.ConnectAsync(Node, revoked);
        }

        await cluster.AsAdminAsync("DELETE", $"/v1/admin/keys/{revoked[4..16]}");
        string before = scene.State();
        await Task.WhenAll(
            All.Select(async call =>
            {
                Request request = call.Build(name => scene[name]);
                string? expected = call.Allowed == Roles.Public ? null : Reply.Unauthenticated;
                using KafkaWire? wire = open.GetValueOrDefault(call);
                Task<Reply> withRevoked = wire is not null
                    ? ((KafkaCall)request).SendAsync(wire)
                    : request.SendAsync(Node, request is KafkaCall && expected is null ? null : revoked);
                Expect(call, "no credential", await request.SendAsync(Node, null), expected);
                Expect(call, "a revoked key", await withRevoked, expected);
            })
        );

        AssertNoFaults();
        Assert.Equal(before, scene.State());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Each_role_may_make_exactly_the_calls_that_its_entry_allows()
    {
        await ForEachCallAsync(async call =>
        {
            await using Scene scene = await cluster.DefaultScene().WithAsync([.. call.Named(), .. call.Given]);
            string before = scene.State();
            foreach ((Roles role, string key) in cluster.Keys.Where(caller => !call.Allowed.HasFlag(caller.Key)))
            {
                Reply reply = await call.Build(name => scene[name]).SendAsync(Node, key);
                Expect(call, $"{role}", reply, reply.Error is not null && reply.Error == call.HiddenAs ? call.HiddenAs : Reply.Denied);
            }

            Check(call, "a denied role", scene.State() == before, $"changed {before} to {scene.State()}");
            await SendAsStrangerAsync(call, scene, "an admin of beta", cluster.BetaAdmin, name => scene[name]);
            if (call.Named().Contains("member"))
            {
                Reply reply = await call.Build(name => scene[name]).SendAsync(Node, cluster.Keys[Roles.Consumer]);
                Expect(call, "a consumer that does not own the member", reply, Reply.Denied);
            }

            // The combined role adds nothing where one of its two roles is allowed.
            Roles allowed =
                (call.Allowed & (Roles.Producer | Roles.Consumer)) == 0 ? call.Allowed : call.Allowed & ~Roles.ProducerAndConsumer;
            bool isFresh = true;
            foreach ((Roles role, string key) in cluster.Keys.Where(caller => allowed.HasFlag(caller.Key)))
            {
                string? memberKey = call.Named().Contains("member") ? key : null;
                await using Scene? own =
                    isFresh && memberKey is null ? null : await cluster.DefaultScene(memberKey).WithAsync([.. call.Named(), .. call.Given]);
                Expect(call, $"{role}", await call.Build(name => (own ?? scene)[name]).SendAsync(Node, key), call.FailsWith);
                isFresh = call.IsRead || call.Named().Count == 0;
            }
        });

        AssertNoFaults();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task No_call_changes_or_reveals_the_resources_of_another_tenant()
    {
        await ForEachCallAsync(async call =>
        {
            await using Scene scene = await cluster.AcmeScene().WithAsync([.. call.Named(), .. call.Given]);
            await SendAsStrangerAsync(call, scene, "an admin of beta", cluster.BetaAdmin, name => scene[name]);
            if (scene.Names.Count > 0)
            {
                await SendAsStrangerAsync(call, scene, "the default tenant", cluster.Outsider, scene.Qualified);
            }

            Reply reply = await call.Build(name => scene[name]).SendAsync(Node, cluster.AcmeAdmin);
            Expect(call, "the admin of acme", reply, call.IsOnCluster ? Reply.Denied : call.FailsWith);
        });

        AssertNoFaults();
    }

    private async Task SendAsStrangerAsync(Call call, Scene scene, string who, string key, Func<string, string> valueOf)
    {
        string before = scene.State();
        Reply reply = await call.Build(valueOf).SendAsync(Node, key);
        string[] named = [.. call.Named().Select(name => scene[name])];

        // Operators of the default tenant run the cluster; the other tenants have no right to it.
        bool maySucceed = call.IsOnCluster ? key == cluster.Outsider && named.Length == 0 : call.IsScoped || named.Length == 0;
        Check(call, who, reply.Error is not null || maySucceed, $"succeeded: {reply.Text}");
        Check(call, who, scene.State() == before, $"changed {before} to {scene.State()}");

        // The default tenant legitimately reads its own scenes, and those contain the same secret.
        foreach (string hidden in key == cluster.Outsider && named.Length == 0 ? scene.Names : [.. scene.Names, Scene.Secret])
        {
            bool isKnown = named.Any(value => value.Contains(hidden, StringComparison.Ordinal));
            Check(call, who, isKnown || !reply.Text.Contains(hidden, StringComparison.Ordinal), $"revealed {hidden}: {reply.Text}");
        }
    }

    private async Task ForEachCallAsync(Func<Call, Task> check)
    {
        // A call that names no resource may visit every partition, and fails with a retriable error while a topic is being created.
        ILookup<bool, Call> calls = All.ToLookup(static call => call.Named().Count == 0);
        foreach (Call call in calls[true])
        {
            await RunAsync(call, default);
        }

        await Parallel.ForEachAsync(calls[false], new ParallelOptions { MaxDegreeOfParallelism = 8 }, RunAsync);

        async ValueTask RunAsync(Call call, CancellationToken _)
        {
            Exception? failure = await Record.ExceptionAsync(() => check(call));
            Check(call, "any caller", failure is null, $"{failure}");
        }
    }

    private void Expect(Call call, string who, Reply reply, string? error) =>
        Check(call, who, reply.Error == error, $"expected {error ?? "success"}, got {reply.Error ?? "success"}: {reply.Text}");

    private void Check(Call call, string who, bool isRight, string fault)
    {
        if (!isRight)
        {
            string printable = string.Concat(fault.Take(500).Where(static c => !char.IsControl(c)));
            faults.Enqueue($"{call.Name} as {who}: {printable}");
        }
    }

    private void AssertNoFaults() => Assert.True(faults.IsEmpty, string.Join('\n', faults.Order(StringComparer.Ordinal)));
}
