namespace GoQueue.ScenarioClient;

internal sealed record Job(string Name);
