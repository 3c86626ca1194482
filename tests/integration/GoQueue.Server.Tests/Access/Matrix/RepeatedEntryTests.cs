using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>
/// Repeats the entries of every list in every request of the access matrix. A repeated entry may add a short result to the response, but
/// not another copy of the resource that it names, because a resource can be arbitrarily large.
/// </summary>
public sealed class RepeatedEntryTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private const int Repeats = 20;
    private const int MaxBytesPerEntry = 200;

    /// <summary>Reads whose response has a result of fixed size for each entry. Every other read responds to each resource once.</summary>
    private static readonly string[] OneResultPerEntry = ["Fetch", "ListOffsets"];

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_repeated_entry_does_not_repeat_the_resource_in_the_response()
    {
        ConcurrentQueue<string> faults = [];
        int lists = 0;
        Call[] all = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All];
        await Parallel.ForEachAsync(
            all.Where(static call =>
                call.Named().Count > 0 && Repeat(call.Build(static name => name == "topicId" ? new string('0', 32) : "1")) is not null
            ),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (call, _) =>
            {
                await using Scene scene = await cluster.DefaultScene().WithAsync([.. call.Named(), .. call.Given]);
                Reply repeated = await Repeat(call.Build(name => scene[name]))!.SendAsync(cluster.Node, cluster.Node.AdminKey);
                int limit = MaxBytesPerEntry * Repeats * Repeats;
                if (call.IsRead && repeated.Error is null && !OneResultPerEntry.Contains(call.Name))
                {
                    limit =
                        (await call.Build(name => scene[name]).SendAsync(cluster.Node, cluster.Node.AdminKey)).Text.Length
                        + MaxBytesPerEntry;
                }

                Interlocked.Increment(ref lists);
                if (repeated.Text.Length > limit || repeated.Error is "INTERNAL" or Reply.Unauthenticated) // a closed Kafka connection
                {
                    faults.Enqueue($"{call.Name}: {repeated.Error} with {repeated.Text.Length} bytes; the limit is {limit}");
                }
            }
        );
        Assert.True(faults.IsEmpty, string.Join('\n', faults.Order(StringComparer.Ordinal)));
        Assert.True(lists > 50, $"only {lists} requests have a list");
    }

    [Theory]
    [InlineData("DeleteRecords")]
    [InlineData("DeleteGroups")]
    [InlineData("ElectLeaders")]
    [InlineData("AlterPartitionReassignments")]
    [InlineData("OffsetForLeaderEpoch")]
    [InlineData("AlterShareGroupOffsets")]
    [InlineData("DeleteShareGroupOffsets")]
    public void A_repeated_entry_does_not_repeat_a_replicated_operation(string api)
    {
        Call call = KafkaCalls.All.First(one => one.Name == api && Repeat(one.Build(static _ => "1")) is not null);
        KafkaCall single = (KafkaCall)call.Build(static _ => "1");
        KafkaCall repeated = (KafkaCall)Repeat(call.Build(static _ => "1"))!;

        object merged = RequestLists.WithoutDuplicates((KafkaRequest)repeated.Write.Target!);

        Assert.Equal(JsonSerializer.Serialize(single.Write.Target), JsonSerializer.Serialize(merged));
    }

    [Theory]
    [InlineData("CreatePartitions")]
    [InlineData("AlterConfigs")]
    [InlineData("IncrementalAlterConfigs")]
    public async Task A_change_that_repeats_a_topic_fails_and_changes_nothing(string api)
    {
        Call call = KafkaCalls.All.First(one => one.Name == api && one.Named().Contains("topic"));
        await using Scene scene = await cluster.DefaultScene().WithAsync(call.Named());
        string before = scene.State();

        Reply reply = await Repeat(call.Build(name => scene[name]))!.SendAsync(cluster.Node, cluster.Node.AdminKey);

        Assert.Equal(nameof(KafkaError.InvalidRequest), reply.Error);
        Assert.Contains(RequestLists.Repeated, reply.Text, StringComparison.Ordinal);
        Assert.Equal(before, scene.State());
    }

    /// <summary>Returns null if the request has no list.</summary>
    private static Request? Repeat(Request request) =>
        request switch
        {
            GrpcRequest grpc when grpc.Json.Contains('[', StringComparison.Ordinal) => grpc with { Json = Repeat(grpc.Json) },
            RestRequest { Body: { } body } rest when body.Contains('[', StringComparison.Ordinal) => rest with { Body = Repeat(body) },
            KafkaCall kafka when RepeatArrays(kafka.Write.Target!, depth: 0) => kafka,
            _ => null,
        };

    private static string Repeat(string json)
    {
        JsonNode root = JsonNode.Parse(json)!;
        Visit(root);
        return root.ToJsonString();

        static void Visit(JsonNode? node)
        {
            if (node is JsonArray { Count: 1 } list)
            {
                Enumerable.Range(1, Repeats - 1).ToList().ForEach(_ => list.Add(list[0]!.DeepClone()));
            }

            foreach ((_, JsonNode? child) in node as JsonObject ?? [])
            {
                Visit(child);
            }
        }
    }

    /// <summary>Repeats the arrays of the first two levels in place, such as topics and their partitions.</summary>
    private static bool RepeatArrays(object message, int depth)
    {
        bool hasList = false;
        foreach (PropertyInfo property in message.GetType().GetProperties().Where(static one => one.PropertyType != typeof(byte[])))
        {
            if (depth < 2 && property.GetValue(message) is Array { Length: 1 } one && one.GetValue(0) is { } entry)
            {
                _ = entry is not string && RepeatArrays(entry, depth + 1);
                Array many = Array.CreateInstance(entry.GetType(), Repeats);
                Enumerable.Range(0, Repeats).ToList().ForEach(i => many.SetValue(entry, i));
                property.SetValue(message, many);
                hasList = true;
            }
        }

        return hasList;
    }
}
