using GoQueue.Broker.Operations;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Transactions;

/// <param name="TransactionalId">An id that is stable across restarts of a producer and unique among running producers.</param>
/// <param name="Timeout">The time after which the open transaction is aborted; null uses the configured default.</param>
/// <param name="ClientHost">Shown to operators.</param>
public sealed record BeginRequest(string TransactionalId, TimeSpan? Timeout, string ClientHost)
{
    /// <summary>False: the transaction begins with its first write, so that a client can get its identity long before.</summary>
    public bool IsOpened { get; init; } = true;

    /// <summary>
    /// The client's current identity, to be replaced by a new one. The request fails if another client has taken the transactional id. Null
    /// fences any previous owner.
    /// </summary>
    public ProducerIdentity? Exchanges { get; init; }

    /// <summary>The creator, whose quotas the transactional id counts toward in addition to the tenant's.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>A transaction of the broker itself.</summary>
    public bool IsOwn { get; init; }
}
