using GoQueue.Broker.Operations;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Transactions;

/// <param name="TransactionalId">The same for every start of one program, and for no other that runs.</param>
/// <param name="Timeout">Open for longer it is aborted; null: as configured.</param>
/// <param name="ClientHost">For operators who look at it.</param>
public sealed record BeginRequest(string TransactionalId, TimeSpan? Timeout, string ClientHost)
{
    /// <summary>False: the transaction begins with its first write, so that a client can get its identity long before.</summary>
    public bool IsOpened { get; init; } = true;

    /// <summary>The identity that the client has and wants to exchange: refused when another client has begun since. Null: whoever had the transactional id is fenced.</summary>
    public ProducerIdentity? Exchanges { get; init; }

    /// <summary>Whose quotas it counts for, beside that of its tenant.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>A transaction of the broker itself.</summary>
    public bool IsOwn { get; init; }
}
