using GoQueue.Testing;
using Xunit.Abstractions;

namespace GoQueue.Broker.Tests.Model;

/// <summary>Random combinations of features on one topic. A failure prints the steps of its seed.</summary>
[Trait("Speed", "Scaled")]
public sealed class FeatureModelTests(ITestOutputHelper output)
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Iterations.Of(22))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_broker_matches_the_reference_model(int seed)
    {
        await using ModelRun run = new(seed, output.WriteLine);
        await run.RunAsync(stepCount: 80).WaitAsync(TimeSpan.FromMinutes(2));
    }
}
