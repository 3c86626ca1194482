namespace GoQueue.ClusterTest.Scenarios;

/// <summary>A cluster test scenario.</summary>
/// <param name="Name">For <c>--only</c>.</param>
/// <param name="Title">What happens, in a few words.</param>
/// <param name="IsShort">Part of <c>make acceptance</c>.</param>
internal sealed record Scenario(string Name, string Title, bool IsShort, Func<Stage, Task> RunAsync);
