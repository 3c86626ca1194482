namespace GoQueue.Cli.Tests.Commands;

/// <summary>The test classes that share one broker. A class that lists or changes the resources of the whole cluster needs its own.</summary>
[CollectionDefinition(nameof(SharedBroker))]
public sealed class SharedBroker : ICollectionFixture<RunningBroker>;
