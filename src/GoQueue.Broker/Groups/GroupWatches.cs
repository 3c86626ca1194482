using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Wakes heartbeats and polls that wait for a change to their group. They wait on the node that received them, since every node sees
/// committed metadata. Members thus learn of assignments and revocations within milliseconds, no peer request stays open, and unaffected
/// waiters are not woken.
/// </summary>
internal sealed class GroupWatches
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<GroupId, HashSet<Watch>> byGroup = [];
    private readonly SortedSet<GroupId> unseen = []; // watched groups that the last image lacks
    private MetadataImage seen = MetadataImage.Empty;

    /// <summary>
    /// Completes the source when the current or a later image matches the predicate, or the group is deleted. Dispose the result to stop
    /// watching.
    /// </summary>
    /// <param name="hasNews">Must be fast and thread-safe.</param>
    public IDisposable Begin(IMetadataLog metadata, GroupId group, Func<GroupImage, bool> hasNews, TaskCompletionSource woken)
    {
        Watch watch = new(this, group, hasNews, woken);
        lock (gate)
        {
            if (!byGroup.TryGetValue(group, out HashSet<Watch>? watches))
            {
                byGroup.Add(group, watches = []);
                if (!seen.TryGetGroup(group, out _))
                {
                    unseen.Add(group);
                }
            }

            watches.Add(watch);
        }

        watch.Check(metadata.Image); // check after registering, so that no change is missed
        return watch;
    }

    /// <summary>Wakes the watches affected by this image.</summary>
    public void Follow(MetadataImage image)
    {
        List<Watch> concerned = [];
        lock (gate)
        {
            if (ReferenceEquals(image, seen))
            {
                return;
            }

            int created = 0;
            foreach (GroupImage group in image.GroupsChangedSince(seen.Version))
            {
                concerned.AddRange(byGroup.GetValueOrDefault(group.Id, []));
                created += seen.TryGetGroup(group.Id, out _) ? 0 : 1;
            }

            // A group that neither image has can have been created and deleted in between.
            IEnumerable<GroupId> suspects = image.GroupCount < seen.GroupCount + created ? byGroup.Keys : unseen;
            concerned.AddRange(suspects.Where(id => !image.TryGetGroup(id, out _)).SelectMany(id => byGroup.GetValueOrDefault(id, [])));
            unseen.RemoveWhere(id => !byGroup.ContainsKey(id) || image.TryGetGroup(id, out _));
            seen = image;
        }

        concerned.ForEach(watch => watch.Check(image));
    }

    private void End(Watch watch)
    {
        lock (gate)
        {
            if (byGroup.TryGetValue(watch.Group, out HashSet<Watch>? watches) && watches.Remove(watch) && watches.Count == 0)
            {
                byGroup.Remove(watch.Group);
            }
        }
    }

    private sealed class Watch(GroupWatches all, GroupId group, Func<GroupImage, bool> hasNews, TaskCompletionSource woken) : IDisposable
    {
        public GroupId Group => group;

        public void Check(MetadataImage image)
        {
            if (!image.TryGetGroup(group, out GroupImage? now) || hasNews(now))
            {
                woken.TrySetResult();
            }
        }

        public void Dispose() => all.End(this);
    }
}
