using GoQueue.Core.Peers;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>Transaction timeouts and intervals.</summary>
public sealed record TransactionOptions
{
    /// <summary>
    /// An open transaction is aborted after this time, unless its client chose another. Default 60 s, as in Kafka; 1 s to 15 min.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The longest timeout that a client may request. Default 15 min, as in Kafka; up to 7 days.</summary>
    public TimeSpan MaxTimeout { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>A producer that uses heartbeats is considered dead after this long without one. Default 30 s (ten heartbeats).</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>An unused transactional id expires after this time. Default 7 days, as in Kafka.</summary>
    public TimeSpan IdleRetention { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// How long a commit or abort waits for its markers, after which they are written in the background. Default 5 s, which covers a leader
    /// failover.
    /// </summary>
    public TimeSpan EndWait { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The delay before the coordinator writes a decided transaction's markers itself, in case the original node failed. Default 1 s.
    /// </summary>
    public TimeSpan TakeOverDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a client that announced a follow-up transaction has to start it. It then has its timeout to write, or must begin again.
    /// Default 10 s, twice the time that clients use.
    /// </summary>
    public TimeSpan NextWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often the coordinator checks for transaction timeouts. Default 200 ms.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the longest timeout that a client may request in a cluster with this format level.</summary>
    public int MaxTimeoutMillisAt(byte level) =>
        (int)
            Math.Min(
                MaxTimeout.TotalMilliseconds,
                level >= FeatureLevel.LongTransactions ? TransactionImage.MaxTimeoutMillis : TransactionImage.MaxLevelTwoTimeoutMillis
            );
}
