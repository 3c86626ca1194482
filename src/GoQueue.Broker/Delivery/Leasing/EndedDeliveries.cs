using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Remembers the recent deliveries that have lost leases, to tell a late settlement why it fails. Not thread-safe.</summary>
internal sealed class EndedDeliveries
{
    private const int MaxCount = 10_000;

    private readonly HashSet<long> revoked = [];
    private readonly Queue<long> inOrder = new();

    public static Error Expired(Offset first) =>
        new(ErrorCode.LeaseExpired, $"the lease of message {first} has expired; the message was or will be redelivered");

    public void Add(long delivery)
    {
        if (!revoked.Add(delivery))
        {
            return;
        }

        inOrder.Enqueue(delivery);
        if (inOrder.Count > MaxCount)
        {
            revoked.Remove(inOrder.Dequeue());
        }
    }

    /// <summary>Returns the error for a message that the delivery does not lease.</summary>
    public Error ErrorFor(long delivery, Offset first) =>
        revoked.Contains(delivery)
            ? Expired(first)
            : new Error(
                ErrorCode.UnknownReceipt,
                $"message {first} is not leased with this receipt: the message is already settled, or a different partition leader issued "
                    + "the receipt"
            );
}
