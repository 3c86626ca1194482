namespace GoQueue.Broker.Transactions;

/// <summary>Times of transactions.</summary>
public sealed record TransactionOptions
{
    /// <summary>An open transaction is aborted after this time, unless its client chose another. Default 60 s, as in Kafka; 1 s to 15 min.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A producer that sends heartbeats is taken for dead after so long without one. Default 30 s: ten heartbeats.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A transactional id that nobody uses is forgotten after this time. Default 7 days, as in Kafka.</summary>
    public TimeSpan IdleRetention { get; init; } = TimeSpan.FromDays(7);

    /// <summary>How long an end waits until every partition shows it; it is decided already, and goes on by itself. Default 5 s: as long as a partition may be without a leader.</summary>
    public TimeSpan EndWait { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A decided end is finished by the coordinator after this time, because the node that began it may be gone. Default 1 s.</summary>
    public TimeSpan TakeOverDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A client that said it goes on at once has so long to begin, and then its time-out to write; after that it has to begin anew. Default 10 s: twice what clients take.</summary>
    public TimeSpan NextWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often the coordinator looks at the times of open transactions. Default 200 ms.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(200);
}
