using GoQueue.Client.Groups;
using GoQueue.Core;

namespace GoQueue.Client.Transactions;

/// <summary>Holds back the messages whose key awaits a retry of <see cref="OrderedRetries"/>. One caller at a time.</summary>
internal sealed class BlockedKeys(MessageSource source)
{
    private readonly Dictionary<uint, (GroupMessage Failed, List<GroupMessage> Followers)> blocked = []; // by key hash

    /// <summary>The messages that no longer wait. Take them before those of the source.</summary>
    public Queue<GroupMessage> Unblocked { get; } = new();

    public void Block(GroupMessage failed) => blocked.Add(Murmur3.Hash(failed.Key), (failed, []));

    /// <summary>Suspends a begun message and returns true if its key is blocked.</summary>
    public bool TryHold(GroupMessage message)
    {
        if (
            blocked.Count == 0
            || message.Key is null
            || !blocked.TryGetValue(Murmur3.Hash(message.Key), out (GroupMessage Failed, List<GroupMessage> Followers) key)
        )
        {
            return false;
        }

        source.Suspend(message);
        key.Followers.Add(message);
        return true;
    }

    /// <summary>Unblocks the key if it waits for this message.</summary>
    public void Unblock(GroupMessage message)
    {
        if (message.LocalFailures > 0 && blocked.GetValueOrDefault(Murmur3.Hash(message.Key)) is var key && key.Failed == message)
        {
            blocked.Remove(Murmur3.Hash(message.Key));
            key.Followers.ForEach(Unblocked.Enqueue);
        }
    }

    public void UnblockAll() => Array.ForEach([.. blocked.Values], key => Unblock(key.Failed));
}
