namespace GoQueue.EntityFrameworkCore;

/// <summary>Options of the outbox relay.</summary>
public sealed class OutboxOptions
{
    /// <summary>Whether this process publishes. Default true; false leaves the messages to the relay of another process.</summary>
    public bool RunRelay { get; set; } = true;

    /// <summary>The maximum number of messages that the relay reads in one query. Default 200; 1 to 1000.</summary>
    public int BatchSize { get; set; } = 200;

    /// <summary>How often an idle relay checks for messages, and a standby checks the lease. Default 1 s.</summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The time after which another instance replaces a crashed relay. Default 15 s; at least 1 s.</summary>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The wait after a failed publish or database query. Default 5 s.</summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The health check is degraded while the oldest message has waited for longer than this. Default 1 minute.</summary>
    public TimeSpan MaxHealthyAge { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether <c>AddOutboxMessage</c> throws for a database that this process does not relay. Default true. Set it to false if another
    /// process relays that database, or if its connection strings differ in the server's name. The outbox then logs a warning instead.
    /// </summary>
    public bool RejectUnknownDatabases { get; set; } = true;

    internal (Func<IServiceProvider, IEnumerable<string>> List, Action<IServiceProvider, string> Select)? Tenants { get; private set; }

    /// <summary>Relays one database per tenant instead of the context's default database.</summary>
    /// <param name="list">
    /// Returns the tenants. It runs in a new scope every 10 s, and when a message is added for an unknown database.
    /// </param>
    /// <param name="select">Prepares a new scope so that its context connects to the given tenant's database.</param>
    public void UseTenants(Func<IServiceProvider, IEnumerable<string>> list, Action<IServiceProvider, string> select)
    {
        ArgumentNullException.ThrowIfNull(list);
        ArgumentNullException.ThrowIfNull(select);
        Tenants = (list, select);
    }
}
