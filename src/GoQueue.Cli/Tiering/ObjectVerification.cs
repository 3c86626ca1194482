using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Tiering;

/// <summary><c>goqueue tiering verify</c>. An instance holds the result of one partition.</summary>
internal sealed class ObjectVerification(string topic, int partition)
{
    private const int ConcurrentPartitions = 4;
    private const int MaxProblems = 100;

    private readonly List<string> problems = [];
    private long objects;
    private long bytes;

    private string Name => $"{topic}/{partition}";

    /// <param name="topic">Null selects all tiered topics.</param>
    public static async Task<ExitCode> RunAsync(Session session, GoQueueClient client, string? topic)
    {
        ObjectVerification[] partitions = [.. await SelectAsync(client, topic, session.Cancel)];
        ParallelOptions parallel = new() { MaxDegreeOfParallelism = ConcurrentPartitions, CancellationToken = session.Cancel };
        await Parallel.ForEachAsync(partitions, parallel, (one, token) => one.VerifyAsync(client, token));
        session.Results.Write(
            new ResultList<ObjectVerification>(partitions)
                .Column("PARTITION", static one => one.Name)
                .NumberColumn("OBJECTS", static one => one.objects)
                .RightColumn("SIZE", static one => ByteSizeText.Approximate(one.bytes))
                .NumberColumn("PROBLEMS", static one => one.problems.Count)
                .ToResult(static one => one.ToJson(), "partitions")
        );
        foreach (ObjectVerification one in partitions)
        {
            one.problems.ForEach(problem => session.Notices.Info($"{one.Name}: {problem}"));
        }

        return Array.Exists(partitions, static one => one.problems.Count > 0) ? ExitCode.Unhealthy : ExitCode.Ok;
    }

    private static async Task<IEnumerable<ObjectVerification>> SelectAsync(
        GoQueueClient client,
        string? topic,
        CancellationToken cancellationToken
    )
    {
        if (topic is null)
        {
            return (await client.Tiering.GetStatusAsync(cancellationToken)).Topics.SelectMany(static one => Of(one.Topic, one.Partitions));
        }

        TieringListPartitionsResponse status = await client.Tiering.ListPartitionsAsync(topic, cancellationToken);
        int total = status.Partitions.Count + status.UnavailablePartitions.Count;
        return total > 0 ? Of(topic, total) : throw TieringCommands.NotTiered(topic);

        static IEnumerable<ObjectVerification> Of(string name, int count) =>
            Enumerable.Range(0, count).Select(index => new ObjectVerification(name, index));
    }

    private async ValueTask VerifyAsync(GoQueueClient client, CancellationToken cancellationToken)
    {
        long next = 0;
        try
        {
            await foreach (VerifiedObject one in client.Tiering.VerifyAsync(topic, partition, next, cancellationToken))
            {
                (objects, bytes, next) = (objects + 1, bytes + one.SizeBytes, one.EndOffset);
                if (one.HasProblem)
                {
                    problems.Add($"offsets {one.FirstOffset} to {one.EndOffset - 1}: {one.Problem}");
                }

                if (problems.Count == MaxProblems)
                {
                    problems.Add($"offsets from {next} were not verified: too many problems");
                    return;
                }
            }
        }
        catch (GoQueueException failure) when (failure.IsRetriable)
        {
            problems.Add($"offsets from {next} were not verified: {failure.Message}");
        }
    }

    private JsonObject ToJson() =>
        new()
        {
            ["topic"] = topic,
            ["partition"] = partition,
            ["objects"] = objects,
            ["sizeBytes"] = bytes,
            ["problems"] = new JsonArray([.. problems.Select(static problem => JsonValue.Create(problem))]),
        };
}
