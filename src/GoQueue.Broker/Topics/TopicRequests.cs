using GoQueue.Broker.Controller;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>
/// Builds topic commands (ids, hash ranges, leaders), proposes them, and responds once the local partitions reflect the change.
/// </summary>
/// <param name="partitions">Null for a dry run.</param>
internal sealed partial class TopicRequests(
    BrokerOptions options,
    BrokerEnvironment environment,
    IMetadataLog metadata,
    PartitionTable? partitions,
    DeadLetterTopicQuotas quotas
) : ITopicRequests, IDeletedTopicRequests
{
    /// <summary>
    /// Maximum attempts for a change without an expected version. Each conflict means that another change succeeded, so this many
    /// concurrent callers all succeed.
    /// </summary>
    private const int MaxTries = 100;

    public async ValueTask<Result<TopicImage>> CreateAsync(CreateTopic request, CancellationToken cancellationToken)
    {
        int count = request.Partitions ?? options.DefaultPartitions;
        MetadataImage image = metadata.Image;
        if ((image.ValidateTopicName(request.Name) ?? TopicName.CheckReserved(request.Name) ?? ValidateCount(count)) is { } error)
        {
            return error;
        }

        TopicSettings settings = Replicated(request.Settings.ApplyTo(DefaultSettings()), request.Settings, image);
        if (request.Settings.SegmentBytes is null && settings.MaxMessageBytes <= TopicSettings.LargestMessageBytes)
        {
            // A small default must not reject a topic, such as a dead-letter topic, whose messages are larger.
            settings = settings with { SegmentBytes = Math.Max(settings.SegmentBytes, settings.MaxMessageBytes) };
        }

        if (
            (
                request.Settings.Validate(settings)
                ?? (image.TryGetTopic(request.Name, out _) ? null : QueueTopics.Check(image, request.Name, settings, count))
                ?? (request.IsForBroker ? null : ValidateTiering(settings, wasTiered: false))
            ) is
            { } wrong
        )
        {
            return wrong;
        }

        bool areSomeToCome = request.Settings.ReplicationFactor is null && settings.ReplicationFactor > Math.Max(1, image.Brokers.Count);
        if (areSomeToCome)
        {
            return new Error(
                ErrorCode.MetadataUnavailable,
                $"only {image.Brokers.Count} of the {settings.ReplicationFactor} brokers required by the default replication factor "
                    + "are registered; retry, or specify a replication factor"
            );
        }

        int replicas = request.IsForBroker ? Attainable(settings) : settings.ReplicationFactor;
        settings = ReplicationPolicy.Defer(settings, replicas, image.Level);
        settings = ReplicationPolicy.MarkDefault(
            settings,
            request.Settings.ReplicationFactor is null && request.Assignment is null && options.DefaultReplicationFactor == 0,
            image.Level
        );
        TopicId id = new(environment.NewId());
        if (
            !Place(image, 0, Placement.EqualRanges(count), replicas, id, request.Assignment)
                .TryGet(out IReadOnlyList<PartitionImage>? placed, out Error noRoom)
        )
        {
            return noRoom;
        }

        CreateTopicCommand command = new(id, request.Name, settings, placed, UnixMillis.From(environment.Time))
        {
            Creator = request.Creator,
        };
        return request.IsForBroker
            ? await CompleteAsync(command, await metadata.ProposeAsync(command, cancellationToken), cancellationToken)
            : await ProposeAsync(command, cancellationToken);
    }

    public async ValueTask<Result<TopicImage>> DescribeAsync(string name, TopicId known, CancellationToken cancellationToken)
    {
        if (Describe(name).TryGet(out TopicImage? topic, out _) && topic.Id == known)
        {
            return topic;
        }

        if (await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        return !Describe(name).TryGet(out topic, out Error unknown) ? unknown
            : topic.Id == known ? topic
            : new Error(
                ErrorCode.LogTruncated,
                $"topic {name} has the id {topic.Id}, but the offset belongs to id {known}: that topic was deleted, and its offsets "
                    + "now refer to different messages"
            );
    }

    public Result<TopicImage> Describe(string name)
    {
        MetadataImage image = metadata.Image;
        return image.TryGetTopic(name, out TopicImage? topic)
            ? topic
            : image.ValidateTopicName(name) ?? new Error(ErrorCode.UnknownTopic, $"topic '{name}' does not exist");
    }

    public TopicSettings Defaults => Replicated(DefaultSettings(), TopicSettingsPatch.Nothing, metadata.Image);

    public IReadOnlyList<TopicImage> List() => [.. metadata.Image.Topics];

    public ValueTask<Result<TopicImage>> AlterAsync(
        string name,
        TopicSettingsPatch patch,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) =>
        patch.SetsReplicationFactor()
            ? ResizeAsync(name, patch, expectedVersion, cancellationToken)
            : ChangeAsync(name, expectedVersion, topic => Alteration(topic, patch), cancellationToken);

    public ValueTask<Result<TopicImage>> AddPartitionsAsync(
        string name,
        int total,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) => ChangeAsync(name, expectedVersion, topic => Addition(topic, total, null), cancellationToken);

    public ValueTask<Result<TopicImage>> AddAssignedPartitionsAsync(
        string name,
        int total,
        IReadOnlyList<NodeList> assignment,
        CancellationToken cancellationToken
    ) => ChangeAsync(name, null, topic => Addition(topic, total, assignment), cancellationToken);

    /// <summary>
    /// Performs a read-modify-write on a topic. The command carries the version read, so a concurrent change causes a rejection instead of
    /// being overwritten. If the caller gave no expected version, retries automatically.
    /// </summary>
    private async ValueTask<Result<TopicImage>> ChangeAsync(
        string name,
        long? expectedVersion,
        Func<TopicImage, Result<MetadataCommand>> change,
        CancellationToken cancellationToken
    )
    {
        bool isCurrent = false;
        for (int tries = 0; tries < MaxTries; tries++)
        {
            if (!(await DescribeNowAsync(name, cancellationToken)).TryGet(out TopicImage? topic, out Error unknown))
            {
                return unknown;
            }

            if (expectedVersion is { } expected && expected != topic.Version)
            {
                if (isCurrent)
                {
                    return new Error(ErrorCode.PreconditionFailed, $"topic {name} has version {topic.Version}, not {expected}");
                }

                if (await environment.CatchUpAsync(cancellationToken) is { } unsure)
                {
                    return unsure;
                }

                isCurrent = true;
                continue;
            }

            if (!change(topic).TryGet(out MetadataCommand? command, out Error error))
            {
                return error;
            }

            // The proposal completes after it is applied locally, so a retry sees the newer version.
            Result<TopicImage> changed = await ProposeAsync(command, cancellationToken);
            bool wasOvertaken =
                !changed.IsOk
                && (
                    changed.Error.Code == ErrorCode.UnknownTopic
                    || (expectedVersion is null && changed.Error.Code == ErrorCode.PreconditionFailed)
                );
            if (!wasOvertaken)
            {
                return changed.IsOk && command is AlterTopicCommand
                    ? await AlterDeadLetterTopicAsync(topic.Settings, changed.Value, cancellationToken)
                    : changed;
            }
        }

        return TooManyConflicts(name);
    }

    /// <summary>Applies the settings of a changed topic to its dead-letter topic. Returns the changed topic.</summary>
    private async ValueTask<Result<TopicImage>> AlterDeadLetterTopicAsync(
        TopicSettings before,
        TopicImage source,
        CancellationToken cancellationToken
    )
    {
        foreach (string name in DeadLetterSettings.FollowersOf(metadata.Image, source.Name))
        {
            if (await AlterDeadLetterTopicAsync(before, source, name, cancellationToken) is { IsOk: false } failed)
            {
                return failed;
            }
        }

        return source;
    }

    private async ValueTask<Result<TopicImage>> AlterDeadLetterTopicAsync(
        TopicSettings before,
        TopicImage source,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (!metadata.Image.TryGetTopic(name, out TopicImage? deadLetters) || PatchOf(deadLetters) is null)
        {
            return source;
        }

        Result<TopicImage> altered = await ChangeAsync(
            deadLetters.Name,
            null,
            topic => Alteration(topic, PatchOf(topic) ?? TopicSettingsPatch.Nothing),
            cancellationToken
        );
        return altered.IsOk || altered.Error.Code == ErrorCode.UnknownTopic
            ? source
            : new Error(
                ErrorCode.OutcomeUnknown,
                $"topic {source.Name} was changed, but its dead-letter topic may not be; retry: {altered.Error.Detail}"
            );

        // Reads the source again, because a concurrent request may have changed it.
        TopicSettingsPatch? PatchOf(TopicImage topic) =>
            metadata.Image.TryGetTopic(source.Id, out TopicImage? current)
                ? DeadLetterSettings.Follow(before, current.Settings, topic, DeadLetterSettings.IsShared(metadata.Image, name))
                : null;
    }

    /// <summary>
    /// Applies a patch that sets the replication factor, starts the reassignment, and does the same for the dead-letter topic. Every
    /// step is idempotent, so a retry completes an interrupted change.
    /// </summary>
    private async ValueTask<Result<TopicImage>> ResizeAsync(
        string name,
        TopicSettingsPatch patch,
        long? expectedVersion,
        CancellationToken cancellationToken
    )
    {
        Result<TopicImage> result = await ChangeAsync(name, expectedVersion, before => Alteration(before, patch), cancellationToken);
        if (!result.TryGet(out TopicImage? topic, out _))
        {
            return result;
        }

        Error? error = await metadata.ChangePartitionsAsync(view => ClusterRequests.Resizes(view, topic.Id), cancellationToken);
        TopicSettingsPatch minimum = new()
        {
            MinInSyncReplicas = patch.SetsMinInSync() ? patch.ApplyTo(topic.Settings).MinInSyncReplicas : null,
        };
        if (error is null && minimum.MinInSyncReplicas > topic.Settings.MinInSyncReplicas)
        {
            // An explicit minimum is a guarantee, so it applies as soon as the replicas are assigned.
            result = await AlterAsync(name, minimum, null, cancellationToken);
            error = result.IsOk ? null : result.Error;
        }

        if (error is null && metadata.Image.TryGetTopic(DeadLetterTopic.Of(name), out TopicImage? deadLetters))
        {
            TopicSettingsPatch replication = minimum with { ReplicationFactor = topic.Settings.ReplicationFactor };
            Result<TopicImage> resized = await ResizeAsync(deadLetters.Name, replication, null, cancellationToken);
            error = resized.IsOk ? null : resized.Error;
        }

        foreach (string follower in error is null ? DeadLetterSettings.FollowersOf(metadata.Image, name) : [])
        {
            if (
                metadata.Image.TryGetTopic(follower, out TopicImage? shared)
                && DeadLetterSettings.ReplicationFor(topic.Settings, shared) is { } more
            )
            {
                Result<TopicImage> resized = await ResizeAsync(follower, more, null, cancellationToken);
                error ??= resized.IsOk ? null : resized.Error;
            }
        }

        return error is { } failed
            ? new Error(failed.Code, $"the replication factor of topic {name} is set but not fully applied; retry: {failed.Detail}")
            : result;
    }

    private Result<MetadataCommand> Alteration(TopicImage topic, TopicSettingsPatch patch)
    {
        MetadataImage image = metadata.Image;
        TopicSettings settings = ReplicationPolicy.Apply(patch, topic.Settings, image.Level);
        if (
            (
                patch.Validate(settings, topic.Settings)
                ?? ValidateTiering(settings, topic.Settings.Tiered)
                ?? QueueTopics.Check(image, topic.Name, settings, topic.Partitions.Count)
            ) is
            { } error
        )
        {
            return error;
        }

        if (patch.SetsReplicationFactor() && settings.MinInSyncReplicas <= image.Brokers.Count(static broker => !broker.IsDraining))
        {
            // The metadata rejects a minimum above the number of assigned replicas.
            settings = ReplicationPolicy.Defer(settings, FewestReplicas(topic), image.Level);
        }

        return new AlterTopicCommand(topic.Id, settings, topic.Version);
    }

    private Error? ValidateTiering(TopicSettings settings, bool wasTiered) =>
        settings.Tiered == wasTiered ? null
        : wasTiered
            ? new Error(
                ErrorCode.InvalidConfiguration,
                "tiering cannot be turned off, because messages may exist only in the object store; a local retention of -1 stops eviction"
            )
        : environment.ObjectStore is null
            ? new Error(
                ErrorCode.InvalidConfiguration,
                $"a tiered topic (remote.storage.enable) needs an object store, but node {options.Node} has none; set tiering.url on every node"
            )
        : null;

    private static int FewestReplicas(TopicImage topic) => topic.Partitions.Min(static partition => partition.Target.Count);

    /// <summary>Caps an inherited replication factor, which exceeds the number of brokers in a recovered or growing cluster.</summary>
    private int Attainable(TopicSettings settings) => Math.Clamp(metadata.Image.Brokers.Count, 1, settings.ReplicationFactor);

    private Result<MetadataCommand> Addition(TopicImage topic, int total, IReadOnlyList<NodeList>? assignment)
    {
        int added = total - topic.Partitions.Count;
        if (ValidateCount(total) is { } error)
        {
            return error;
        }

        if (added <= 0)
        {
            return new Error(
                ErrorCode.InvalidPartitionCount,
                $"topic {topic.Name} has {topic.Partitions.Count} partitions; the count can only be increased, so {total} is invalid"
            );
        }

        if (QueueTopics.Check(metadata.Image, topic.Name, topic.Settings, total) is { } conflict)
        {
            return conflict;
        }

        (IReadOnlyList<HashRange> ranges, IReadOnlyList<NarrowedRange> narrowed) = PartitionSplits.Split(topic.Partitions, added);
        int replicationFactor = assignment is null ? Attainable(topic.Settings) : topic.Partitions[0].Target.Count;
        return Place(metadata.Image, topic.Partitions.Count, ranges, replicationFactor, topic.Id, assignment)
            .TryGet(out IReadOnlyList<PartitionImage>? placed, out Error noRoom)
            ? new AddPartitionsCommand(topic.Id, topic.Version, narrowed, placed)
            {
                AddedAt = KeyOwners.NextAdditionTime(topic, UnixMillis.From(environment.Time)),
            }
            : noRoom;
    }

    /// <summary>Returns the default settings that this node is configured with.</summary>
    /// <remarks>
    /// <c>Replicated</c> adds the defaults that depend on the cluster: three replicas if there are three nodes, and a minimum ISR that
    /// survives the loss of one. Quorum members count before they register as brokers, so that a newly formed cluster does not default to
    /// one replica.
    /// </remarks>
    private TopicSettings DefaultSettings() =>
        options.TopicDefaults with
        {
            RetentionMillis = (long)options.DefaultRetention.TotalMilliseconds,
            RetentionBytes = options.DefaultRetentionBytes is > 0 and long bytes ? bytes : TopicSettings.Default.RetentionBytes,
        };

    private TopicSettings Replicated(TopicSettings settings, TopicSettingsPatch asked, MetadataImage image)
    {
        int nodes = Math.Max(image.Brokers.Count, environment.Quorum?.Status.Members.Count ?? 1);
        int factor = asked.ReplicationFactor
            ?? (
                options.DefaultReplicationFactor is > 0 and int configured
                    ? configured
                    : Math.Clamp(nodes, 1, ReplicationPolicy.DefaultFactor)
            );
        return settings with
        {
            ReplicationFactor = factor,
            MinInSyncReplicas = asked.MinInSyncReplicas ?? ReplicationPolicy.DefaultMinInSync(factor),
        };
    }

    /// <summary>
    /// Assigns replicas to new partitions. Leader epochs start at the metadata version, which exceeds all earlier epochs because no command
    /// raises one by more than 1. A reader of a deleted topic thus gets an error (E7) instead of resuming in a re-created topic of the same
    /// name.
    /// </summary>
    private Result<IReadOnlyList<PartitionImage>> Place(
        MetadataImage image,
        int firstIndex,
        IReadOnlyList<HashRange> ranges,
        int replicationFactor,
        TopicId topic,
        IReadOnlyList<NodeList>? assignment
    )
    {
        LeaderEpoch first = new((int)Math.Min(image.Version, int.MaxValue / 2));
        Result<IReadOnlyList<PartitionImage>> result = assignment is null
            ? PlaceReplicas(image, firstIndex, ranges, replicationFactor, topic)
            : Placement.Assign(image, firstIndex, ranges, replicationFactor, assignment);
        return result.TryGet(out IReadOnlyList<PartitionImage>? placed, out Error noRoom)
            ? placed.Select(partition => partition with { LeaderEpoch = first }).ToArray()
            : noRoom;
    }

    /// <summary>Chooses the replicas. Uses this node if no broker is registered, as on a standalone node.</summary>
    private Result<IReadOnlyList<PartitionImage>> PlaceReplicas(
        MetadataImage image,
        int firstIndex,
        IReadOnlyList<HashRange> ranges,
        int replicationFactor,
        TopicId topic
    )
    {
        if (image.Brokers.Count > 0)
        {
            image.TryGetTopic(topic, out TopicImage? existing);
            return Placement.Place(
                image,
                firstIndex,
                ranges,
                replicationFactor,
                topic.Value.GetHashCode(),
                existing?.Partitions,
                environment.FullNodes()
            );
        }

        NodeList here = NodeList.Of(options.Node);
        return replicationFactor == 1
            ? ranges.Select((range, i) => PartitionImage.New(new PartitionIndex(firstIndex + i), range, here)).ToArray()
            : new Error(
                ErrorCode.InvalidReplicationFactor,
                $"a replication factor of {replicationFactor} requires as many brokers, but no broker is registered yet"
            );
    }

    /// <summary>
    /// Finds a topic. Local metadata may be stale and UnknownTopic is final, so that error is returned only after a quorum read that
    /// started after the request (M5).
    /// </summary>
    private async ValueTask<Result<TopicImage>> DescribeNowAsync(string name, CancellationToken cancellationToken)
    {
        Result<TopicImage> known = Describe(name);
        return known.IsOk || known.Error.Code != ErrorCode.UnknownTopic ? known
            : await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure
            : Describe(name);
    }

    /// <summary>
    /// Proposes a command and returns the topic as of that command, or its last state for a deletion. It may have changed again since.
    /// </summary>
    private async ValueTask<Result<TopicImage>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        await CompleteAsync(command, await quotas.ProposeAsync(metadata, command, cancellationToken), cancellationToken);

    /// <summary>Waits until the local partitions reflect an accepted command, and returns its topic.</summary>
    private async ValueTask<Result<TopicImage>> CompleteAsync(
        MetadataCommand command,
        Result<MetadataOutcome> result,
        CancellationToken cancellationToken
    )
    {
        if (!result.TryGet(out MetadataOutcome? outcome, out Error error))
        {
            return error;
        }

        if (outcome.Error is { } refused)
        {
            return refused;
        }

        if (partitions is not null)
        {
            await partitions.ReachedAsync(metadata.Image.Version).UnlessCancelledAsync(cancellationToken);
        }

        return outcome switch
        {
            MetadataOutcome.TopicCreated created => created.Topic,
            MetadataOutcome.TopicAltered altered => altered.Topic,
            MetadataOutcome.PartitionsAdded added => added.Topic,
            MetadataOutcome.TopicDeleted deleted => deleted.Topic,
            MetadataOutcome.TopicRestored restored => restored.Topic,
            _ => throw new InvariantViolationException($"{command.GetType().Name} was answered with {outcome.GetType().Name}"),
        };
    }

    private static Error TooManyConflicts(string name) =>
        new(ErrorCode.Overloaded, $"topic {name} was modified concurrently {MaxTries} times; retry");

    private static Error? ValidateCount(int count) =>
        count is >= 1 and <= PartitionLayout.MaxPartitions
            ? null
            : new Error(
                ErrorCode.InvalidPartitionCount,
                $"{count} partitions were requested; a topic must have 1 to {PartitionLayout.MaxPartitions}"
            );
}
