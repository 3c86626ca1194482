using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// The groups of an image: persistent trees by name, by id, by name without regard to case, by last change and by topic. Immutable.
/// </summary>
internal sealed class GroupRegistry
{
    /// <summary>
    /// The maximum number of groups. A poll with a new name creates a group, so this bounds the cost of a client that uses random names.
    /// </summary>
    public const int MaxGroups = 100_000;

    public static readonly GroupRegistry Empty = new(
        ImmutableSortedDictionary.Create<string, GroupImage>(StringComparer.Ordinal),
        ImmutableSortedDictionary<GroupId, string>.Empty,
        ImmutableSortedDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase),
        [],
        GroupsByTopic.Empty
    );

    private readonly ImmutableSortedDictionary<string, GroupImage> byName;
    private readonly ImmutableSortedDictionary<GroupId, string> names;
    private readonly ImmutableSortedDictionary<string, string> spellings;
    private readonly ImmutableSortedSet<(long Version, string Name)> byChange;
    private IReadOnlyList<GroupImage>? inOrder;

    private GroupRegistry(
        ImmutableSortedDictionary<string, GroupImage> byName,
        ImmutableSortedDictionary<GroupId, string> names,
        ImmutableSortedDictionary<string, string> spellings,
        ImmutableSortedSet<(long Version, string Name)> byChange,
        GroupsByTopic byTopic
    )
    {
        this.byName = byName;
        this.names = names;
        this.spellings = spellings;
        this.byChange = byChange;
        ByTopic = byTopic;
    }

    public GroupsByTopic ByTopic { get; }

    public int Count => byName.Count;

    /// <summary>The groups sorted by name, built lazily. Racing readers build equal lists, so no lock is needed.</summary>
    public IReadOnlyList<GroupImage> InNameOrder => inOrder ??= [.. byName.Values];

    public bool TryGet(string name, [MaybeNullWhen(false)] out GroupImage group) => byName.TryGetValue(name, out group);

    public bool TryGet(GroupId id, [MaybeNullWhen(false)] out GroupImage group)
    {
        group = null;
        return names.TryGetValue(id, out string? name) && byName.TryGetValue(name, out group);
    }

    public IEnumerable<GroupImage> Named(IEnumerable<string> groups) => groups.Select(name => byName[name]);

    /// <summary>Returns the existing group name that matches when case is ignored; null if there is none.</summary>
    public string? SpellingOf(string name) => spellings.TryGetValue(name, out string? spelling) ? spelling : null;

    /// <summary>The groups that changed after the image of this version, oldest change first.</summary>
    public IEnumerable<GroupImage> ChangedSince(long version)
    {
        int at = byChange.IndexOf((version + 1, string.Empty));
        for (int i = at >= 0 ? at : ~at; i < byChange.Count; i++)
        {
            yield return byName[byChange[i].Name];
        }
    }

    public GroupRegistry Add(GroupImage group) =>
        new(
            byName.Add(group.Name, group),
            names.Add(group.Id, group.Name),
            spellings.Add(group.Name, group.Name),
            byChange.Add((group.Version, group.Name)),
            ByTopic.Replace(null, group)
        );

    /// <summary>Returns the registry with an existing group updated.</summary>
    public GroupRegistry Replace(GroupImage after) =>
        new(
            byName.SetItem(after.Name, after),
            names,
            spellings,
            byChange.Remove((byName[after.Name].Version, after.Name)).Add((after.Version, after.Name)),
            ByTopic.Replace(byName[after.Name], after)
        );

    public GroupRegistry Remove(GroupImage group) =>
        new(
            byName.Remove(group.Name),
            names.Remove(group.Id),
            spellings.Remove(group.Name),
            byChange.Remove((group.Version, group.Name)),
            ByTopic.Replace(group, null)
        );
}
