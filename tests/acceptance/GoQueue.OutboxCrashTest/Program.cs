using GoQueue.OutboxCrashTest;

// Usage: BROKER DATABASE runs the scenarios. With TOPIC and STEP, it is the child process that kills itself at that step.
Scenarios scenarios = new(args[0], args[1]);
if (args is [_, _, string topic, string fatalStep])
{
    await scenarios.RunUntilKilledAsync(topic, Enum.Parse<Step>(fatalStep));
    return;
}

foreach (Step step in Enum.GetValues<Step>())
{
    await scenarios.KillAtAsync(step);
}

await scenarios.StalledRelayAsync();
await scenarios.ConcurrentWritersAsync();
