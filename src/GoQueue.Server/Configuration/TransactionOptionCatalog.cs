namespace GoQueue.Server.Configuration;

/// <summary>The time limits of transactions.</summary>
internal static class TransactionOptionCatalog
{
    public static readonly Option<TimeSpan> Timeout = OptionKinds.Duration(
        "transactions.timeout",
        "1m",
        "1s",
        "15m",
        "Default transaction timeout: the broker aborts a transaction that stays open for longer. A client can request another "
            + "timeout when it begins a transaction. An open transaction blocks read-committed consumers at its first message."
    );

    public static readonly Option<TimeSpan> MaxTimeout = OptionKinds.Duration(
        "transactions.max-timeout",
        "15m",
        "15m",
        "7d",
        "The longest transaction timeout that a client may request (Kafka's transaction.max.timeout.ms). Flink's Kafka sink "
            + "requests 1h by default."
    );

    public static readonly Option<TimeSpan> SessionTimeout = OptionKinds.Duration(
        "transactions.session-timeout",
        "30s",
        "10s",
        "15m",
        "If a producer has sent heartbeats and then sends none for this long, the broker aborts its open transaction. The "
            + "heartbeat interval is 3 s."
    );

    public static readonly Option<TimeSpan> IdleRetention = OptionKinds.Duration(
        "transactions.idle-retention",
        "7d",
        "1h",
        "3650d",
        "How long an unused transactional id is retained."
    );

    public static IReadOnlyList<Option> All { get; } = [Timeout, MaxTimeout, SessionTimeout, IdleRetention];
}
