using GoQueue.Core;

namespace GoQueue.Client.Groups;

/// <summary>
/// Allows one message per key to be processed at a time. Later messages wait in a per-key chain without blocking other keys.
/// </summary>
internal sealed class KeyOrder
{
    private readonly Lock gate = new();
    private readonly Dictionary<uint, GroupMessage> lastOfKey = []; // By key hash; a collision only causes extra waiting.

    /// <summary>Returns false if the message must wait. A later <see cref="End"/> call then returns it.</summary>
    public bool TryBegin(GroupMessage message)
    {
        if (message.Key is null || message.LocalFailures > 0) // A retry still holds its key.
        {
            return true;
        }

        uint key = Murmur3.Hash(message.Key);
        lock (gate)
        {
            bool isBusy = lastOfKey.TryGetValue(key, out GroupMessage? last);
            if (isBusy)
            {
                last!.Follower = message;
            }

            lastOfKey[key] = message;
            return !isBusy;
        }
    }

    /// <summary>Marks the message as finished and returns the next waiting message of its key, if any.</summary>
    public GroupMessage? End(GroupMessage message)
    {
        if (message.Key is null)
        {
            return null;
        }

        lock (gate)
        {
            GroupMessage? next = message.Follower;
            message.Follower = null; // a retained message must not keep the rest of the chain alive
            if (next is null)
            {
                lastOfKey.Remove(Murmur3.Hash(message.Key));
            }

            return next;
        }
    }
}
