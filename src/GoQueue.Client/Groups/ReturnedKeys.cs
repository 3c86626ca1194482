using System.Collections.Concurrent;
using GoQueue.Core;

namespace GoQueue.Client.Groups;

/// <summary>
/// For a key-ordered group, tracks the keys with a nacked or released message within one partition's poll response. The broker revokes the
/// later messages of such a key and redelivers them in order.
/// </summary>
internal sealed class ReturnedKeys
{
    private readonly ConcurrentDictionary<uint, long> offsets = new(); // by hash, as the broker does it
    private readonly List<(uint Key, LeaseRun Run, long Offset)> received = [];

    /// <summary>Call this for every message of the response before a reader can take any of them.</summary>
    public void Received(GroupMessage message)
    {
        if (message.Key is { } key)
        {
            received.Add((Murmur3.Hash(key), message.Lease, message.Offset));
        }
    }

    /// <summary>
    /// Call this before returning a message. It releases the unstarted later messages of the key, because the broker would count their
    /// revoked leases as deliveries. It releases the last one first for the same reason: the batcher can send a request at any moment.
    /// </summary>
    public void Add(GroupMessage message)
    {
        if (message.Key is null)
        {
            return;
        }

        uint returned = Murmur3.Hash(message.Key);
        offsets.AddOrUpdate(returned, message.Offset, (_, other) => Math.Min(other, message.Offset));
        for (int i = received.Count - 1; i >= 0; i--)
        {
            (uint key, LeaseRun run, long offset) = received[i];
            if (key == returned && offset > message.Offset && !run.IsHandedOut(offset))
            {
                run.Settle(offset, SettlementOperation.GiveBackUnstarted);
            }
        }
    }

    /// <summary>Returns whether the broker has revoked the message's lease.</summary>
    public bool Holds(GroupMessage message) =>
        !offsets.IsEmpty
        && message.Key is { } key
        && offsets.TryGetValue(Murmur3.Hash(key), out long returned)
        && message.Offset > returned;
}
