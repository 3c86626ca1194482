using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Access;

/// <summary>
/// The topics whose messages each named dead-letter topic can contain (docs/adr/0079). An entry lasts as long as the dead-letter topic,
/// or any dead-letter topic downstream, because the messages outlive the declaration of their group.
/// An SNS topic is a source of each queue that its subscriptions name, even before that queue exists (docs/adr/0098).
/// Immutable; empty below format level 3.
/// </summary>
public sealed class DeadLetterSources
{
    /// <summary>A dead-letter topic with more sources has one pattern instead, which matches all topics of its tenant.</summary>
    public const int MaxPerTopic = 1000;

    private const byte Section = 135;

    public static readonly DeadLetterSources Empty = new(
        ImmutableSortedDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal)
    );

    private static readonly ImmutableSortedSet<string> NoSources = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly ImmutableSortedDictionary<string, ImmutableSortedSet<string>> byTopic;

    private DeadLetterSources(ImmutableSortedDictionary<string, ImmutableSortedSet<string>> byTopic) => this.byTopic = byTopic;

    /// <summary>The dead-letter topics that have recorded sources.</summary>
    internal IEnumerable<string> Topics => byTopic.Keys;

    /// <summary>
    /// Returns the recorded topic names and patterns. The source that a name such as <c>orders.dlq</c> implies is omitted.
    /// </summary>
    public IReadOnlyList<string> Of(string deadLetters) => SourcesOf(deadLetters);

    /// <summary>Returns whether the broker moves, or has moved, messages of the source to the dead-letter topic.</summary>
    public bool Contains(string deadLetters, string source) =>
        DeadLetterTopic.SourceOf(deadLetters) == source || TopicPattern.Selects(Of(deadLetters), source);

    /// <summary>
    /// Returns the topic or pattern, and all topics whose messages can reach it through any number of dead-letter topics.
    /// </summary>
    internal HashSet<string> Upstream(string name) => UpstreamOfAll([name]);

    private HashSet<string> UpstreamOfAll(IEnumerable<string> names)
    {
        HashSet<string> found = new(names, StringComparer.Ordinal);
        Stack<string> unvisited = new(found);
        while (unvisited.TryPop(out string? next))
        {
            foreach (string source in DirectSourcesOf(next).Where(found.Add))
            {
                unvisited.Push(source);
            }
        }

        return found;
    }

    /// <summary>Returns the recorded sources of a dead-letter topic and of every dead-letter topic upstream.</summary>
    internal IEnumerable<string> NamedUpstream(string name) => byTopic.IsEmpty ? [] : Upstream(name).SelectMany(Of);

    /// <summary>Returns the entries that decide who can read one topic. The result is small enough for a metadata command.</summary>
    public DeadLetterSources Protecting(string topic) =>
        NamedUpstream(topic).Skip(MaxPerTopic).Any()
            ? Empty.With(topic, NamedUpstream(topic))
            : Upstream(topic).Aggregate(Empty, (all, name) => all.With(name, Of(name)));

    /// <summary>
    /// Like <see cref="Protecting"/>, for a topic that is restored under a name. The copy keeps the sources only in the same tenant, and the
    /// copy of a <c>.dlq</c> topic only under such a name.
    /// </summary>
    public DeadLetterSources ProtectingCopy(string topic, string name)
    {
        if (
            (DeadLetterTopic.IsDeadLetterTopic(topic) && !DeadLetterTopic.IsDeadLetterTopic(name))
            || TenantName.Of(name) != TenantName.Of(topic)
        )
        {
            return Empty;
        }

        bool inherits = DeadLetterTopic.SourceOf(topic) is { } implied && NamedUpstream(implied).Any();
        return With(name, inherits ? DirectSourcesOf(topic) : Of(topic)).Protecting(name);
    }

    internal DeadLetterSources Merge(DeadLetterSources other) =>
        other.byTopic.Aggregate(this, static (all, entry) => all.With(entry.Key, entry.Value));

    /// <summary>Applies the effects of a successful command on the sources.</summary>
    internal static MetadataImage Follow(MetadataImage before, MetadataImage after, MetadataCommand command, MetadataOutcome outcome)
    {
        if (after.Level < FeatureLevel.DeadLetterSources || outcome.IsRefused)
        {
            return after;
        }

        DeadLetterSources sources = after.DeadLetterSources;
        if (
            command is RestoreTopicCommand restore
            && before.DeletedTopics.TryGet(restore.Id, out DeletedTopic? deleted)
            && deleted.Name != restore.Name
        )
        {
            sources = sources.Merge(sources.ProtectingCopy(deleted.Name, restore.Name));
        }

        IEnumerable<GroupImage> groups = outcome switch
        {
            _ when before.Level < FeatureLevel.DeadLetterSources => after.Groups,
            MetadataOutcome.GroupChanged changed when command is DeclareGroupCommand => [changed.Group],
            MetadataOutcome.Imported => after
                .GroupsChangedSince(before.Version)
                .Where(static group => group.Settings?.SnsTopic is not null),
            MetadataOutcome.TopicCreated created => GroupsThatName(after, created.Topic.Name),
            MetadataOutcome.TopicRestored restored => GroupsThatName(after, restored.Topic.Name),
            _ => [],
        };
        foreach (GroupImage group in groups)
        {
            if (group.Settings is { DeadLetterTopic: { } target } settings && after.TryGetTopic(target, out _))
            {
                sources = sources.With(target, settings.Topics);
            }

            foreach (string queue in group.Settings?.SnsTopic?.Targets ?? [])
            {
                sources = sources.With(queue, [group.Name]);
            }
        }

        bool mayFreeSources =
            command is DeleteTopicCommand or RestoreTopicCommand or AlterTenantCommand or UnregisterBrokerCommand
            || command is DeclareGroupCommand { Settings.SnsTopic: not null }
            || outcome is MetadataOutcome.GroupDeleted { Group.Settings.SnsTopic: not null };
        if (mayFreeSources && !sources.byTopic.IsEmpty)
        {
            sources = sources.WithoutRemovedTopics(after);
        }

        return ReferenceEquals(sources, after.DeadLetterSources) ? after : after with { DeadLetterSources = sources };
    }

    internal static (MetadataImage Image, MetadataOutcome Outcome) Apply(
        MetadataImage image,
        AddDeadLetterSourceCommand command,
        long version
    )
    {
        if (!image.TryGetTopic(command.DeadLetters, out TopicImage? topic))
        {
            return (image, new MetadataOutcome.Refused(new Error(ErrorCode.UnknownTopic, $"no topic has the id {command.DeadLetters}")));
        }

        DeadLetterSources sources = image.DeadLetterSources.With(topic.Name, [command.Source]);
        return (image with { Version = version, DeadLetterSources = sources }, new MetadataOutcome.TopicAltered(topic));
    }

    internal static (MetadataImage Image, MetadataOutcome Outcome) Apply(MetadataImage image, RemoveSourceCommand command, long version)
    {
        (string topic, string source) = command;
        ImmutableSortedSet<string> known = image.DeadLetterSources.SourcesOf(topic);
        string? obstacle =
            !known.Contains(source)
                ? $"{source} is no recorded source of {topic}, which has {(known.IsEmpty ? "none" : string.Join(", ", known.Take(20)))}"
            : image.Groups.FirstOrDefault(Connects) is { } group
                ? $"{group.Name} still sends the messages of {source} to {topic}; change or delete its subscription or dead-letter topic first"
            : null;
        if (obstacle is not null)
        {
            return (image, new MetadataOutcome.Refused(new Error(ErrorCode.PreconditionFailed, obstacle)));
        }

        ImmutableSortedDictionary<string, ImmutableSortedSet<string>> all = image.DeadLetterSources.byTopic;
        DeadLetterSources sources = new(known.Count == 1 ? all.Remove(topic) : all.SetItem(topic, known.Remove(source)));
        return (image with { Version = version, DeadLetterSources = sources }, new MetadataOutcome.AccessAltered(image.Access));

        bool Connects(GroupImage one) =>
            one.Settings is { } settings
            && (
                (settings.SnsTopic?.Targets.Contains(topic) is true && TopicPattern.Selects([source], one.Name))
                || (
                    settings.DeadLetterTopic == topic && settings.Topics.Any(read => read == source || TopicPattern.Selects([source], read))
                )
            );
    }

    internal void Write(IBufferWriter<byte> to)
    {
        if (byTopic.IsEmpty)
        {
            return;
        }

        to.WriteByte(Section);
        to.WriteInt32(byTopic.Count);
        foreach ((string topic, ImmutableSortedSet<string> sources) in byTopic)
        {
            to.WriteName(topic);
            to.WriteInt32(sources.Count);
            foreach (string source in sources)
            {
                to.WriteName(source);
            }
        }
    }

    /// <summary>Reads the optional snapshot section. Breaks the reader unless the section is canonical.</summary>
    internal static DeadLetterSources Read(ref FieldReader from)
    {
        FieldReader ahead = from;
        if (ahead.ReadByte() != Section)
        {
            return Empty;
        }

        from.ReadByte();
        ImmutableSortedDictionary<string, ImmutableSortedSet<string>>.Builder all = Empty.byTopic.ToBuilder();
        string previous = string.Empty;
        for (int left = from.ReadCount(itemSize: 8, int.MaxValue); left > 0 && !from.IsBroken; left--)
        {
            string topic = from.ReadName(TopicName.MaxStoredLength);
            string[] sources = new string[from.ReadCount(itemSize: 2, MaxPerTopic)];
            for (int i = 0; i < sources.Length; i++)
            {
                sources[i] = from.ReadName(TopicName.MaxStoredLength);
            }

            all[topic] = NoSources.Union(sources);
            if (sources.Length == 0 || string.CompareOrdinal(previous, topic) >= 0 || !all[topic].SequenceEqual(sources))
            {
                from.Break();
            }

            previous = topic;
        }

        if (all.Count == 0)
        {
            from.Break();
        }

        return new DeadLetterSources(all.ToImmutable());
    }

    private static IEnumerable<GroupImage> GroupsThatName(MetadataImage image, string topic) =>
        DeadLetterTopic.IsDeadLetterTopic(topic) ? image.GroupsDeadLetteringTo(topic) : [];

    private ImmutableSortedSet<string> SourcesOf(string deadLetters) =>
        byTopic.TryGetValue(deadLetters, out ImmutableSortedSet<string>? sources) ? sources : NoSources;

    private IEnumerable<string> DirectSourcesOf(string name)
    {
        if (DeadLetterTopic.SourceOf(name) is not { } implied)
        {
            // The dead-letter queue of an SQS queue can have any name.
            return TopicPattern.IsPattern(name)
                ? byTopic.Keys.Where(topic => !DeadLetterTopic.IsDeadLetterTopic(topic) && TopicPattern.Selects([name], topic))
                : Of(name);
        }

        if (!TopicPattern.IsPattern(name))
        {
            return Of(name).Append(implied);
        }

        // The pattern orders.*.dlq also matches orders.dlq.dlq.
        string head = name[..name.IndexOf('*', StringComparison.Ordinal)];
        IEnumerable<string> nested = Enumerable
            .Range(1, Math.Max(0, head.Length - 1))
            .Select(length => head[..length])
            .Where(source => TopicPattern.Selects([name], DeadLetterTopic.Of(DeadLetterTopic.Of(source))));
        return byTopic.Keys.Where(topic => TopicPattern.Selects([name], topic)).Concat(nested);
    }

    private DeadLetterSources With(string deadLetters, IEnumerable<string> added)
    {
        ImmutableSortedSet<string> known = SourcesOf(deadLetters);
        ImmutableSortedSet<string> all = known.Union(added.Where(source => source != DeadLetterTopic.SourceOf(deadLetters)));
        if (all.Count == known.Count)
        {
            return this;
        }

        string any = TenantName.PrefixOf(TenantName.Of(deadLetters) ?? TenantName.Default) + "*";
        return new(byTopic.SetItem(deadLetters, all.Count <= MaxPerTopic ? all : NoSources.Add(any).Add(DeadLetterTopic.Of(any))));
    }

    /// <summary>A pattern replaces the sources of a queue that has too many, so all groups are then candidates.</summary>
    private bool IsSubscribed(MetadataImage image, string queue) =>
        (Of(queue).Any(TopicPattern.IsPattern) ? image.Groups.Select(static group => group.Name) : Of(queue)).Any(name =>
            image.TryGetGroup(name, out GroupImage? group) && group.Settings?.SnsTopic?.Targets.Contains(queue) is true
        );

    private DeadLetterSources WithoutRemovedTopics(MetadataImage image)
    {
        HashSet<string> restorable = [.. image.DeletedTopics.All.Select(static deleted => deleted.Name)];
        string[] removed =
        [
            .. byTopic.Keys.Where(name => !image.TryGetTopic(name, out _) && !restorable.Contains(name) && !IsSubscribed(image, name)),
        ];
        if (removed.Length == 0)
        {
            return this;
        }

        // A dead-letter topic downstream can still contain messages that passed through a removed one.
        IEnumerable<string> remaining = image.Topics.Select(static topic => topic.Name).Concat(restorable);
        HashSet<string> upstream = UpstreamOfAll(
            remaining.Where(name => DeadLetterTopic.IsDeadLetterTopic(name) || byTopic.ContainsKey(name))
        );
        string[] unused = [.. removed.Where(name => !upstream.Contains(name))];
        return unused.Length == 0 ? this : new(byTopic.RemoveRange(unused));
    }
}
