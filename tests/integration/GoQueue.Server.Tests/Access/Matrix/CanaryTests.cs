using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>
/// Sends every call of the access matrix as callers that have broad roles but are denied one kind of resource, and searches each response
/// for the denied names. A new call is covered as soon as it has its entry in the matrix.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class CanaryTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private static readonly Call[] All = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All, .. SqsCalls.All];

    private static readonly string[] GroupHeaders = ["goqueue-dlq-group", "goqueue-redrive-group"];

    private static readonly ParallelOptions Concurrently = new() { MaxDegreeOfParallelism = 8 };

    private readonly ConcurrentQueue<string> faults = [];

    [Fact]
    public async Task No_response_reveals_a_denied_name_or_key_and_no_call_changes_the_group_of_a_denied_topic()
    {
        Observer withoutTopics = await ObserverAsync("topic", ["topic-", "deletedtopic-", "queue-", "deadqueue-"], Scene.Key);
        Observer[] observers =
        [
            withoutTopics,
            await ObserverAsync("group", ["group-", "idlegroup-", "membergroup-", "rejectinggroup-"]),
            await ObserverAsync("transaction", ["transactionalid-", "idletransaction-"]),
            await ObserverAsync("schema", ["subject-", "configuredsubject-"]),
            new("an operator", await cluster.CreateKeyAsync("default", "operator", "viewer"), [], Scene.Key),
        ];

        // Reads and dry runs share one scene that has everything, so that each response could mention every name.
        await using (
            Scene scene = await cluster
                .DefaultScene()
                .WithAsync([.. All.SelectMany(static call => call.Named()), "written", "groupRedrive"])
        )
        {
            await Parallel.ForEachAsync(All, Concurrently, async (call, _) =>
            {
                Request request = call.Build(name => scene[name]);
                Request? harmless = call.IsRead ? request : AsDryRun(request);
                foreach (Observer observer in harmless is null ? [] : observers)
                {
                    Search(call, observer, scene, await harmless!.SendAsync(cluster.Node, observer.Key));
                }
            });
        }

        await Parallel.ForEachAsync(All.Where(static call => !call.IsRead && call.Named().Count > 0), Concurrently, async (call, _) =>
        {
            await using Scene scene = await cluster.DefaultScene().WithAsync([.. call.Named(), .. call.Given]);
            Reply reply = await call.Build(name => scene[name]).SendAsync(cluster.Node, withoutTopics.Key);
            Search(call, withoutTopics, scene, reply);
            bool changesGroup = call.Allowed.HasFlag(Roles.Operator) && call.Named().Exists(static name => name is "group" or "idleGroup");
            if (changesGroup && reply.Error != Reply.Denied)
            {
                faults.Enqueue($"{call.Name} changed the group of a denied topic: {reply.Error}");
            }
        });
        Assert.True(faults.IsEmpty, string.Join('\n', faults.Order(StringComparer.Ordinal)));
    }

    /// <summary>A documented route that has no dry run rejects the parameter, so it changes nothing either.</summary>
    private Request? AsDryRun(Request request)
    {
        if (request is GrpcRequest grpc && grpc.MessageTypes(cluster.Node)[0].FindFieldByName("dry_run") is not null)
        {
            JsonNode body = JsonNode.Parse(grpc.Json)!;
            body["dryRun"] = true;
            return grpc with { Json = body.ToJsonString() };
        }

        return request is RestRequest rest && rest.Path.StartsWith("/v1/", StringComparison.Ordinal)
            ? rest with
            {
                Path = $"{rest.Path}{(rest.Path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}dryRun=true",
            }
            : null;
    }

    private void Search(Call call, Observer observer, Scene scene, Reply reply)
    {
        // The headers of a dead-lettered or redriven message name its group, and the caller may read the message.
        string text =
            call.Allowed == Roles.Consumers
            && call.IsRead
            && observer.Name == "denied-group"
            && Array.Exists(GroupHeaders, header => reply.Text.Contains(header, StringComparison.Ordinal))
                ? reply.Text.Replace(scene["rejectingGroup"], string.Empty, StringComparison.Ordinal)
                : reply.Text;
        IEnumerable<string> denied = scene.Names.Where(name =>
            observer.DeniedPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
            // a response may repeat the request
            && !call.Named().Exists(sent => scene[sent].Contains(name, StringComparison.Ordinal))
        );
        foreach (string canary in denied.Concat(observer.HiddenKey is null ? [] : [observer.HiddenKey]))
        {
            if (text.IndexOf(canary, StringComparison.Ordinal) is >= 0 and int at)
            {
                string context = string.Concat(text[Math.Max(0, at - 100)..(at + canary.Length)].Where(static c => !char.IsControl(c)));
                faults.Enqueue($"{call.Name} as {observer.Name} revealed {canary}: {context}");
            }
        }
    }

    private async Task<Observer> ObserverAsync(string resource, string[] prefixes, string? hiddenKey = null)
    {
        string user = $"denied-{resource}";
        foreach (string prefix in prefixes)
        {
            await cluster.AsAdminAsync(
                "POST",
                "/v1/admin/acls",
                $$"""{"rules":[{"user":"{{user}}","deny":true,"actions":["all"],"resource":"{{resource}}","name":"{{prefix}}*"}]}"""
            );
        }

        JsonElement key = await cluster.AsAdminAsync(
            "POST",
            "/v1/admin/keys",
            $$"""{"user":"{{user}}","roles":["operator","producer","consumer","viewer"]}"""
        );
        return new Observer(user, key.GetProperty("secret").GetString()!, prefixes, hiddenKey);
    }

    private sealed record Observer(string Name, string Key, string[] DeniedPrefixes, string? HiddenKey);
}
