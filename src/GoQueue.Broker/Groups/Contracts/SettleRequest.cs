using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Groups;

/// <param name="Receipts">As the caller gave them; those that are no receipts get UnknownReceipt. At most 10,000.</param>
/// <param name="Delay">Return: until the next delivery; null: the backoff of the topic. Extend: the lease from now on; zero gives the messages back.</param>
/// <param name="Reason">Return and reject: kept with the dead letter; at most 1,000 characters of it.</param>
public sealed record SettleRequest(string Group, Settlement Settlement, IReadOnlyList<Receipt?> Receipts, TimeSpan? Delay = null, string? Reason = null)
{
    /// <summary>It takes effect when this transaction is committed; until then the messages stay leased.</summary>
    public ProducerIdentity? Transaction { get; init; }
}
