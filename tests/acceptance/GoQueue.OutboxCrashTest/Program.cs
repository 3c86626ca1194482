using GoQueue.OutboxCrashTest;

// Usage: BROKER DATABASE runs the scenarios. With TOPIC and STEP, it is the child process that kills itself at that step.
Scenarios scenarios = new(args[0], args[1]);
InboxScenarios inbox = new(args[0], args[1]);
if (args is [_, _, "inbox", string inboxTopic, string inboxStep])
{
    await inbox.RunUntilKilledAsync(inboxTopic, Enum.Parse<InboxStep>(inboxStep));
    return;
}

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

// The integration tests cover the inbox on SQLite.
if (args[1].StartsWith("Host="))
{
    foreach (InboxStep step in Enum.GetValues<InboxStep>())
    {
        await inbox.KillAtAsync(step);
    }

    await inbox.ConcurrentDuplicatesAsync();
    await HungHandlerScenario.RunAsync(args[0], args[1]);
}
