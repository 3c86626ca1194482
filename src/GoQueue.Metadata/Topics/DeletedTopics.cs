using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Topics;

/// <summary>The soft-deleted topics, sorted by id, and the state needed to restore them correctly. Immutable.</summary>
public sealed record DeletedTopics
{
    /// <summary>The maximum number of soft-deleted topics. Beyond it, the oldest is permanently deleted early.</summary>
    public const int MaxCount = 10_000;

    internal static readonly DeletedTopics None = new();

    internal DeletedTopics() { }

    internal ImmutableSortedDictionary<TopicId, DeletedTopic> ById { get; init; } = ImmutableSortedDictionary<TopicId, DeletedTopic>.Empty;

    /// <summary>The transaction markers that deleted or restored topics have not received yet.</summary>
    public ImmutableSortedSet<MissedMarker> MissedMarkers { get; internal init; } = [];

    /// <summary>The retention pauses of restored topics, including those deleted again.</summary>
    public ImmutableSortedDictionary<TopicId, RetentionPause> Pauses { get; internal init; } =
        ImmutableSortedDictionary<TopicId, RetentionPause>.Empty;

    public int Count => ById.Count;

    public IEnumerable<DeletedTopic> All => ById.Values;

    public bool Contains(TopicId id) => ById.ContainsKey(id);

    public bool TryGet(TopicId id, [MaybeNullWhen(false)] out DeletedTopic topic) => ById.TryGetValue(id, out topic);

    /// <summary>Returns the soft-deleted topics with this case-sensitive name, most recently deleted first.</summary>
    public IEnumerable<DeletedTopic> Named(string name) =>
        All.Where(topic => topic.Name == name).OrderByDescending(static topic => topic.Version);

    /// <summary>Returns a topic's retention pause; zero if it was never deleted.</summary>
    public RetentionPause PauseOf(TopicId id) => Pauses.TryGetValue(id, out RetentionPause pause) ? pause : default;

    internal DeletedTopics With(DeletedTopic topic) => this with { ById = ById.SetItem(topic.Topic.Id, topic) };

    /// <summary>Removes a restored topic, and records its missed markers and retention pause.</summary>
    internal DeletedTopics Restored(DeletedTopic topic, UnixMillis at, IEnumerable<MissedMarker> missed) =>
        this with
        {
            ById = ById.Remove(topic.Topic.Id),
            MissedMarkers = MissedMarkers.Union(missed),
            Pauses = Pauses.SetItem(
                topic.Topic.Id,
                new RetentionPause(PauseOf(topic.Topic.Id).Millis + Math.Max(0, at.Value - topic.DeletedAt.Value), at)
            ),
        };

    /// <summary>Removes all state for a topic, whether or not it is soft-deleted.</summary>
    internal DeletedTopics Without(TopicId id) =>
        this with
        {
            ById = ById.Remove(id),
            Pauses = Pauses.Remove(id),
            MissedMarkers = WithoutMarkers(id),
        };

    internal ImmutableSortedSet<MissedMarker> WithoutMarkers(TopicId id) =>
        MissedMarkers.IsEmpty ? MissedMarkers : MissedMarkers.Except(MissedMarkers.Where(marker => marker.Partition.Topic == id));
}
