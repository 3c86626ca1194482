using GoQueue.Sqs.Sns.Relaying;

namespace GoQueue.Simulation.Hosts;

/// <summary>Runs the relays of SNS topics without authentication and without a memory limit.</summary>
internal sealed class RelayHost(TimeProvider time) : IRelayHost
{
    public TimeProvider Time => time;

    public string? ProveSender(string user, ReadOnlySpan<byte> body) => null;

    public IDisposable? TryReserve(string tenant, long bytes) => Stream.Null;

    /// <summary>Fails the run.</summary>
    public void Report(string topic, Exception failure) =>
        SynchronizationContext.Current!.Post(_ => throw new InvalidOperationException($"the relay of {topic} has failed", failure), null);
}
