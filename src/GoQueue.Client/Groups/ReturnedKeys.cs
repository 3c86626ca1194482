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

    public void Add(GroupMessage message)
    {
        if (message.Key is { } key)
        {
            offsets.AddOrUpdate(Murmur3.Hash(key), message.Offset, (_, other) => Math.Min(other, message.Offset));
        }
    }

    /// <summary>Returns whether the broker has revoked the message's lease.</summary>
    public bool Holds(GroupMessage message) =>
        !offsets.IsEmpty
        && message.Key is { } key
        && offsets.TryGetValue(Murmur3.Hash(key), out long returned)
        && message.Offset > returned;
}
