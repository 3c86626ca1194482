namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>What the relays of a node need from their host.</summary>
public interface IRelayHost
{
    TimeProvider Time { get; }

    /// <summary>See <see cref="Serving.ISqsSender.ProveSender"/>.</summary>
    string? ProveSender(string user, ReadOnlySpan<byte> body);

    /// <summary>Counts bytes toward the memory for requests until the result is disposed. Returns null if that memory is full.</summary>
    IDisposable? TryReserve(string tenant, long bytes);

    /// <summary>Reports an unexpected failure. The relay starts again.</summary>
    void Report(string topic, Exception failure);
}
