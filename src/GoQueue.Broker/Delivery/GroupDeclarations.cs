using GoQueue.Broker.Controller;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Declares groups (ADR 0058). The start offsets are stored in the partitions before the declaration is stored in the metadata. A partition
/// of a declared topic that has no offset is therefore newer than the declaration, and the group reads it from the beginning.
/// </summary>
internal sealed class GroupDeclarations(
    BrokerEnvironment environment,
    IMetadataLog metadata,
    IPartitionRoutes routes,
    TimeProvider sessionTime
) : IGroupAdminRequests
{
    /// <summary>Each conflict means that another change succeeded, so this many concurrent callers all succeed.</summary>
    private const int MaxConflicts = 100;

    private readonly StartOffsets starts = new(routes);

    public async ValueTask<Result<GroupImage>> DeclareAsync(DeclareGroupRequest request, CancellationToken cancellationToken)
    {
        for (int conflicts = 0; ; conflicts++)
        {
            if (
                (
                    await environment.CatchUpAsync(cancellationToken)
                    ?? new FormatGate(metadata, environment.Peers).Require(FeatureLevel.DeclaredGroups)
                ) is
                { } unavailable
            )
            {
                return unavailable;
            }

            Result<GroupImage> declared = await TryDeclareAsync(metadata.Image, request, cancellationToken);
            if (declared.Error.Code != ErrorCode.PreconditionFailed || conflicts == MaxConflicts)
            {
                return declared;
            }
        }
    }

    public async ValueTask<Error> InitializeOffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition> partitions,
        Func<GroupSettings, TimeSpan?> lookBack,
        CancellationToken cancellationToken
    )
    {
        if (await environment.CatchUpAsync(cancellationToken) is { } unavailable)
        {
            return unavailable;
        }

        MetadataImage image = metadata.Image;
        if (!image.TryGetGroup(group, out GroupImage? found) || found.Settings is null || lookBack(found.Settings) is not { } age)
        {
            return default;
        }

        IEnumerable<TopicImage> topics = partitions
            .Select(static one => one.Topic)
            .Distinct()
            .Select(id => image.TryGetTopic(id, out TopicImage? topic) ? topic : null)
            .OfType<TopicImage>();
        return await starts.OpenAsync(found, topics, [.. partitions], age, UnixMillis.From(sessionTime), cancellationToken);
    }

    private async ValueTask<Result<GroupImage>> TryDeclareAsync(
        MetadataImage image,
        DeclareGroupRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!FindOrBuild(image, request).TryGet(out GroupImage? before, out Error error))
        {
            return error;
        }

        bool isNew = before.Version == 0;
        GroupSettings settings = request.Change(before.Settings ?? GroupSettings.Empty);
        settings = settings with { Topics = [.. settings.Topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)] };
        if (request.Authorize is { } authorize && await authorize(before, settings) is { } denied)
        {
            return denied;
        }

        Error? bypassed = before is { Protocol: not null, Members.Count: > 0 } ? settings.CheckKafkaConsumer(before.Name) : null;
        if (
            (
                (request.ChangesSnsTopic ? null : SnsTopicSettings.CheckUse(before))
                ?? settings.Validate(before.Type)
                ?? bypassed
                ?? RedriveGroups.CheckSettings(image, before, settings)
                ?? QueueSettings.CheckSettings(before.Name, settings)
                ?? CheckTopics(image, before, settings)
                ?? new FormatGate(metadata, environment.Peers).Require(CommandLevel.Of(settings))
            ) is
            { } invalid
        )
        {
            return invalid;
        }

        if (!isNew && settings == before.Settings)
        {
            return before;
        }

        TopicImage[] gained = [.. TopicPattern.Find(image, settings.Topics).Where(topic => !before.Declares(topic.Name))];
        if (JobQueues.CheckReader(image, before with { Settings = settings }, gained) is { } foreign)
        {
            return foreign;
        }

        error = await starts.OpenAsync(before, gained, cancellationToken);
        bool mayBeStored = false;
        if (error.Code == ErrorCode.None)
        {
            CreateGroupCommand create = new(before.Id, before.Name, before.Type, before.Assignor, before.Start, before.Created)
            {
                Order = before.Order,
            };
            Result<MetadataOutcome> outcome = await metadata.ProposeAsync(
                new DeclareGroupCommand(create, before.Version, settings),
                cancellationToken
            );
            if (outcome is { IsOk: true, Value: MetadataOutcome.GroupChanged changed })
            {
                return changed.Group;
            }

            mayBeStored = !outcome.IsOk;
            error = outcome.IsOk ? outcome.Value.Error!.Value : outcome.Error;
        }

        if (isNew && !mayBeStored)
        {
            await starts.RemoveAsync(before.Id, gained);
        }

        return error;
    }

    /// <summary>Returns the existing group, or the image of a new group with version 0.</summary>
    private Result<GroupImage> FindOrBuild(MetadataImage image, DeclareGroupRequest request)
    {
        if (image.FindGroup(request.Group).TryGet(out GroupImage? group, out Error error))
        {
            return CheckExisting(group, request) is { } conflict ? conflict : group;
        }

        if (error.Code != ErrorCode.UnknownGroup || request.Mode == DeclareMode.Alter)
        {
            return error;
        }

        UnixMillis now = UnixMillis.From(sessionTime);
        return new GroupImage
        {
            Id = new GroupId(environment.NewId()),
            Name = request.Group,
            Type = request.Type ?? GroupType.Shared,
            Assignor = request.Assignor ?? Assignor.Sticky,
            Start = request.Start,
            Order = request.Order ?? GroupOrder.None,
            Created = now,
            LastUsed = now,
            Version = 0,
            Settings = new GroupSettings { StartTime = request.StartTime },
        };
    }

    private static Error? CheckExisting(GroupImage group, DeclareGroupRequest request)
    {
        if (request.Mode == DeclareMode.Create)
        {
            return new Error(ErrorCode.GroupAlreadyExists, $"group {group.Name} already exists");
        }

        string? difference =
            request.Type is { } type && type != group.Type ? $"the type {group.Type}, not {type}"
            : request.Order is { } order && order != group.Order ? $"the ordering {group.Order}, not {order}"
            : request.Assignor is { } assignor && assignor != group.Assignor ? $"the assignor {group.Assignor}, not {assignor}"
            : null;
        return difference is null
            ? null
            : new Error(ErrorCode.GroupTypeMismatch, $"group {group.Name} has {difference}; this is fixed when a group is created");
    }

    /// <summary>A topic that was declared earlier may have been deleted since; that does not block other changes.</summary>
    private static Error? CheckTopics(MetadataImage image, GroupImage before, GroupSettings settings)
    {
        foreach (string name in settings.Topics.Except(before.Settings?.Topics ?? [], StringComparer.Ordinal))
        {
            if (image.ValidateTopicPattern(name) is { } invalid)
            {
                return invalid;
            }

            if (!TopicPattern.IsPattern(name) && !image.TryGetTopic(name, out _))
            {
                return new Error(ErrorCode.UnknownTopic, $"topic '{name}' does not exist");
            }
        }

        if (
            settings is { Queue: not null, DeadLetterTopic: { } queue }
            && queue != before.Settings?.DeadLetterTopic
            && !DeadLetterTopic.IsDeadLetterTopic(queue)
            && !QueueSettings.Exists(image, queue)
        )
        {
            return new Error(
                ErrorCode.InvalidConfiguration,
                $"group {before.Name} serves an SQS queue, so its dead-letter topic must be a queue or end with .dlq"
            );
        }

        return settings.DeadLetterTopic is not { } target ? null
            : settings.Topics.Append(before.Name).Any(name => TenantName.Of(name) != TenantName.Of(target))
                ? new Error(ErrorCode.InvalidConfiguration, "a dead-letter topic must belong to the tenant of the group and of its topics")
            : image.ValidateTopicName(target) ?? (target == before.Settings?.DeadLetterTopic ? null : CheckSpelling(image, before, target));
    }

    /// <summary>Topic names must differ by more than case, so the broker could create only one of two such dead-letter topics.</summary>
    private static Error? CheckSpelling(MetadataImage image, GroupImage group, string target)
    {
        string? source = image.SpellingOfTopic(DeadLetterTopic.SourceOf(target) ?? target);
        IEnumerable<string?> rivals = image
            .Groups.Where(other => other.Id != group.Id)
            .Select(static other => other.Settings?.DeadLetterTopic)
            .Concat([image.SpellingOfTopic(target), source is null ? null : DeadLetterTopic.Of(source)]);
        return
            !image.TryGetTopic(target, out _)
            && rivals.Any(name => name != target && target.Equals(name, StringComparison.OrdinalIgnoreCase))
            ? new Error(
                ErrorCode.InvalidConfiguration,
                $"the dead-letter topic {target} cannot be created: its name differs only in case from another dead-letter topic"
            )
            : null;
    }
}
