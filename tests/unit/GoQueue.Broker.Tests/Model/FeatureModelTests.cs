using System.Globalization;
using Xunit.Abstractions;

namespace GoQueue.Broker.Tests.Model;

/// <summary>Random combinations of features on one topic. A failure prints the steps of its seed.</summary>
public sealed class FeatureModelTests(ITestOutputHelper output)
{
    /// <summary>Set <c>MODEL_SEEDS</c> to run more seeds.</summary>
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("MODEL_SEEDS") ?? "22", CultureInfo.InvariantCulture))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_broker_matches_the_reference_model(int seed)
    {
        await using ModelRun run = new(seed, output.WriteLine);
        await run.RunAsync(stepCount: 80).WaitAsync(TimeSpan.FromMinutes(2));
    }
}
