using GoQueue.Broker.Controller;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Plans redrives and changes their state. All redrive state is in the metadata, so any node can serve requests or run the job.
/// </summary>
internal sealed class RedriveRequests(BrokerEnvironment environment, IMetadataLog metadata, ITopicRequests topics, DeadLetterScan scan)
    : IRedriveRequests
{
    /// <summary>Limits the planning scan, because a caller is waiting. Unscanned messages are left for a later plan.</summary>
    private static readonly TimeSpan MaxScanTime = TimeSpan.FromSeconds(10);

    private const int MaxTries = 20;
    private const int LongestText = 1000;

    public async ValueTask<Result<Redrive>> PlanAsync(
        string topic,
        RedriveChoice choice,
        string user,
        Func<string, bool> mayPublish,
        CancellationToken cancellationToken
    )
    {
        if (
            !topics.Describe(topic).TryGet(out TopicImage? deadLetters, out Error error)
            || (error = Validate(deadLetters, choice)).Code != ErrorCode.None
        )
        {
            return error;
        }

        // An older node that took over the job would ignore the pattern and redrive every message.
        if (
            choice.Pattern is not null
            && new FormatGate(metadata, environment.Peers).Require(FeatureLevel.TargetedRedrives) is { } unsupported
        )
        {
            return unsupported;
        }

        if (choice.To is { } to && !topics.Describe(to).TryGet(out _, out error))
        {
            return error;
        }

        // Older nodes would deliver a targeted message to every group, and would ignore the source filter.
        bool canTarget = metadata.Image.Level >= FeatureLevel.TargetedRedrives;
        if (!canTarget && (choice.Source is not null || choice is { AllGroups: false, IsDiscard: false, To: null }))
        {
            Error upgrade = CommandLevel.UpgradeRequired(metadata.Image, node => environment.Peers?.LevelOf(node));
            return upgrade with { Detail = $"{upgrade.Detail}; until then, redrive to all groups and do not filter by source topic" };
        }

        DeadLetterSorter sorter = new(topics, deadLetters, choice, name =>
            IsTarget(deadLetters, choice, name) && mayPublish(name) && topics.Describe(name).IsOk
        );
        if (
            !(
                await scan.ReadAsync(
                    deadLetters,
                    choice.Ends ?? EndsOfSelection(deadLetters, choice),
                    MaxScanTime,
                    sorter.Count,
                    choice.GroupIn(topic),
                    cancellationToken
                )
            ).TryGet(out DeadLettersRead? read, out error)
        )
        {
            return error;
        }

        long now = UnixMillis.From(environment.Time).Value;
        return await DecideAsync(
            new Redrive
            {
                TopicId = deadLetters.Id.Value,
                Topic = deadLetters.Name,
                Choice = choice with { Ends = read.Ends },
                Targets =
                [
                    .. sorter
                        .Counts.OrderBy(static target => target.Key, StringComparer.Ordinal)
                        .Select(static target => new RedriveTarget(target.Key, target.Value)),
                ],
                IsTargeted = canTarget && choice is { AllGroups: false, IsDiscard: false },
                IsSentExact = metadata.Image.Level >= FeatureLevel.ExactRedriveCounts,
                Left = sorter.Left,
                TooOften = sorter.TooOften,
                Unread = read.Unread,
                User = user,
                PlannedMs = now,
                ChangedMs = now,
            }
        );
    }

    public async ValueTask<Result<Redrive>> StartAsync(long id, CancellationToken cancellationToken)
    {
        if (!(await GetAsync(id, cancellationToken)).TryGet(out Redrive? seen, out Error error))
        {
            return error;
        }

        if (seen.State is RedriveState.Planned or RedriveState.Failed && RedriveSlots.CheckCapacity(metadata.Image, seen) is { } full)
        {
            return full;
        }

        if (seen is { State: RedriveState.Planned, Choice.QueueGroupId: null })
        {
            Result<long> fits = await CountAsync(seen, null, cancellationToken);
            if (!fits.IsOk || fits.Value != seen.Found)
            {
                return fits.IsOk
                    ? new Error(
                        ErrorCode.PreconditionFailed,
                        $"{fits.Value} messages now match plan {id} instead of {seen.Found}; nothing was redriven; create a new plan"
                    )
                    : fits.Error;
            }
        }

        if (seen is { State: RedriveState.Planned or RedriveState.Failed, Choice.QueueGroupId: not null })
        {
            return await StartAloneAsync(id, cancellationToken);
        }

        return await ChangeAsync(
            id,
            "start",
            static state => state is RedriveState.Planned or RedriveState.Paused or RedriveState.Failed,
            RedriveState.Running,
            cancellationToken
        );
    }

    public ValueTask<Result<Redrive>> PauseAsync(long id, CancellationToken cancellationToken) =>
        ChangeAsync(id, "pause", static state => state == RedriveState.Running, RedriveState.Paused, cancellationToken);

    public ValueTask<Result<Redrive>> CancelAsync(long id, CancellationToken cancellationToken) =>
        ChangeAsync(id, "cancel", static state => state is not RedriveState.Done, RedriveState.Cancelled, cancellationToken);

    public async ValueTask<Result<Redrive>> GetAsync(long id, CancellationToken cancellationToken)
    {
        if (Find(id) is { } known)
        {
            return known;
        }

        // Another node may have just created it.
        return await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure
            : Find(id) is { } found ? found
            : new Error(ErrorCode.UnknownJob, $"redrive {id} does not exist, or it has finished and its record has expired");
    }

    public MetadataImage Image => metadata.Image;

    public IReadOnlyList<Redrive> List() => [.. metadata.Image.Jobs.Values.Reverse().Select(Redrive.Of).OfType<Redrive>()];

    /// <summary>Counts the messages that match the plan and have not been redriven. Errors: those of a fetch.</summary>
    /// <param name="values">Receives the keys of the messages that go to compacted topics.</param>
    public async ValueTask<Result<long>> CountAsync(Redrive redrive, LatestValues? values, CancellationToken cancellationToken)
    {
        if (!metadata.Image.TryGetTopic(new TopicId(redrive.TopicId), out TopicImage? deadLetters))
        {
            return new Error(ErrorCode.UnknownTopic, $"the topic {redrive.Topic} is deleted");
        }

        DeadLetterSorter sorter = new(topics, deadLetters, redrive.Choice, name => redrive.Targets.Any(target => target.Topic == name))
        {
            LatestValues = values,
        };
        Result<DeadLettersRead> read = await scan.ReadAsync(
            deadLetters,
            redrive.Choice.Ends,
            TimeSpan.MaxValue,
            sorter.Count,
            redrive.Choice.GroupIn(deadLetters.Name),
            cancellationToken
        );
        return read.IsOk ? sorter.Found : read.Error;
    }

    /// <summary>Applies a change to the redrive's latest state, retrying on conflicts.</summary>
    /// <param name="change">Returns the new state, or null for no change.</param>
    public async ValueTask<Result<Redrive>> ChangeAsync(long id, Func<Redrive, Redrive?> change, CancellationToken cancellationToken)
    {
        for (int tries = 1; ; tries++)
        {
            if (!(await GetAsync(id, cancellationToken)).TryGet(out Redrive? seen, out Error error))
            {
                return error;
            }

            if (change(seen) is not { } changed)
            {
                return seen;
            }

            Result<Redrive> decided = await DecideAsync(changed with { ChangedMs = UnixMillis.From(environment.Time).Value });
            if (decided.IsOk || decided.Error.Code != ErrorCode.PreconditionFailed || tries == MaxTries)
            {
                return decided;
            }
        }
    }

    private async ValueTask<Result<Redrive>> ChangeAsync(
        long id,
        string verb,
        Func<RedriveState, bool> mayChange,
        RedriveState to,
        CancellationToken cancellationToken
    )
    {
        Error error = default;
        Result<Redrive> changed = await ChangeAsync(
            id,
            redrive =>
            {
                error =
                    redrive.State == to || mayChange(redrive.State)
                        ? default
                        : new Error(
                            ErrorCode.PreconditionFailed,
                            $"redrive {id} is {redrive.State.ToString().ToLowerInvariant()}: there is nothing to {verb}"
                        );
                return error.Code != ErrorCode.None || redrive.State == to ? null : redrive with { State = to, Error = null };
            },
            cancellationToken
        );
        return error.Code == ErrorCode.None ? changed : error;
    }

    /// <summary>A selection of individual messages does not need the offline partitions that hold none of them.</summary>
    private static long[]? EndsOfSelection(TopicImage deadLetters, RedriveChoice choice) =>
        choice.Letters is { } selected
            ?
            [
                .. deadLetters.Partitions.Select(one =>
                    one.IsOffline && selected.All(letter => letter.Partition != one.Index.Value) ? 0 : long.MaxValue
                ),
            ]
            : null;

    /// <summary>A message goes to the topic in its source header only if that is a real source, or the operator has named it.</summary>
    private bool IsTarget(TopicImage deadLetters, RedriveChoice choice, string name) =>
        choice.To is not null
        || choice.Source == TenantName.Unqualified(name)
        || DeadLetterOrigins.IsSource(metadata.Image, deadLetters.Name, name);

    private Redrive? Find(long id) => metadata.Image.Jobs.TryGetValue(id, out JobImage? job) ? Redrive.Of(job) : null;

    /// <summary>Starts the move task of an SQS queue in a metadata version in which the queue has no active one.</summary>
    private async ValueTask<Result<Redrive>> StartAloneAsync(long id, CancellationToken cancellationToken)
    {
        for (int tries = 0; tries < MaxTries; tries++)
        {
            if (await environment.CatchUpAsync(cancellationToken) is { } unsure)
            {
                return unsure;
            }

            long version = metadata.Image.Version;
            Result<Redrive> found = await GetAsync(id, cancellationToken);
            if (!found.TryGet(out Redrive? task, out _) || task.State is not (RedriveState.Planned or RedriveState.Failed))
            {
                return found;
            }

            if (
                List()
                    .Any(other =>
                        other.Choice.QueueGroupId == task.Choice.QueueGroupId && other.State is RedriveState.Running or RedriveState.Paused
                    )
            )
            {
                return Invalid("There is already a task running. Only one active task is allowed for a source queue arn at a given time.");
            }

            Result<Redrive> started = await DecideAsync(
                task with
                {
                    State = RedriveState.Running,
                    Error = null,
                    ChangedMs = UnixMillis.From(environment.Time).Value,
                },
                version
            );
            if (started.Error.Code != ErrorCode.PreconditionFailed)
            {
                return started;
            }
        }

        return new Error(ErrorCode.MetadataUnavailable, "the metadata kept changing while the task was started; retry");
    }

    private async ValueTask<Result<Redrive>> DecideAsync(Redrive redrive, long? basedOn = null)
    {
        AlterJobCommand command = new(
            redrive.Id,
            redrive.Version,
            redrive.State is RedriveState.Running or RedriveState.Paused,
            redrive.ToDocument()
        )
        {
            Evicts = redrive.Id == 0 ? RedriveSlots.ChooseEviction(metadata.Image) : 0,
            BasedOn = basedOn,
        };
        Result<MetadataOutcome> decided = await metadata.DecideAsync(command, CancellationToken.None);
        return decided.IsOk ? Redrive.Of(((MetadataOutcome.JobAltered)decided.Value).Job)! : decided.Error;
    }

    private Error Validate(TopicImage deadLetters, RedriveChoice choice) =>
        choice.QueueGroupId is null && !DeadLetterTopic.IsDeadLetterTopic(deadLetters.Name)
            ? Invalid(DeadLetterTopic.ExplainOther(metadata.Image, deadLetters.Name))
        : choice.Rate is { } rate && !(rate is > 0 and <= 1e6)
            ? Invalid($"the rate is {rate}; it must be greater than 0 and at most 1000000 messages per second")
        : choice.Max < 1 ? Invalid("the maximum number of messages must be at least 1")
        : choice.IsDiscard && choice.To is not null ? Invalid("a target topic cannot be specified when messages are discarded")
        : choice.MaxRedrives < 1 ? Invalid("the maximum number of redrives per message must be at least 1")
        : choice.Letters?.Count > RedriveChoice.MaxDeadLetters
            ? Invalid(
                $"{choice.Letters.Count} individual messages are selected, but the limit is {RedriveChoice.MaxDeadLetters}; filter by reason, group or key instead"
            )
        : new[] { choice.Reason, choice.ReasonPart, choice.Pattern, choice.Group, choice.Key, choice.Source }.Any(static text =>
            text?.Length > LongestText
        )
            ? Invalid($"a filter text must have at most {LongestText} characters")
        : choice.Ends is { } ends && ends.Count != deadLetters.Partitions.Count
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"{deadLetters.Name} has {deadLetters.Partitions.Count} partitions, but {ends.Count} end offsets were given; list the dead-lettered messages again"
            )
        : default;

    private static Error Invalid(string detail) => new(ErrorCode.InvalidArgument, detail);
}
