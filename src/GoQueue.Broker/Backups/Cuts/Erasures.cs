using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The records of the topics that have been erased from a store, which a standby then erases too. Needs format level 5.</summary>
internal static class Erasures
{
    private const string Root = "erasures/";

    public static Task RecordAsync(BackupStore store, TopicId topic, CancellationToken cancellationToken) =>
        store.PutAsync(Root + topic, "\n"u8.ToArray(), cancellationToken);

    public static async Task<HashSet<TopicId>> ListAsync(BackupStore store, CancellationToken cancellationToken)
    {
        HashSet<TopicId> topics = [];
        foreach (StoredObject record in await store.ListAsync(Root, cancellationToken))
        {
            if (TopicId.TryParse(record.Key[Root.Length..], out TopicId topic))
            {
                topics.Add(topic);
            }
        }

        return topics;
    }
}
