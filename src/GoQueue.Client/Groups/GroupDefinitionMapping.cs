using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>Converts declared groups between client types and protocol messages.</summary>
internal static class GroupDefinitionMapping
{
    public static GroupDefinition ToWire(ConsumerGroupDefinition group)
    {
        GroupDefinition wire = new()
        {
            Group = group.Name,
            Type = group.Type switch
            {
                null => GroupType.Unspecified,
                ConsumerGroupType.Shared => GroupType.Shared,
                _ => GroupType.Exclusive,
            },
            Order = group.KeepKeyOrder switch
            {
                null => GroupOrder.Unspecified,
                true => GroupOrder.Key,
                false => GroupOrder.None,
            },
            Assignor = group.Assignor is { } assignor ? GroupMapping.ToWire(assignor) : Assignor.Unspecified,
            Settings = ToWire(group.Settings),
        };
        if (group.Merge)
        {
            wire.Merge = true;
        }

        switch (group.Start.Kind)
        {
            case StartKind.Offset:
                throw new ArgumentException("A group cannot start at an offset; create it and then reset its offsets.", nameof(group));
            case StartKind.Time:
                wire.StartTimeMs = group.Start.Value;
                break;
            default:
                wire.Start = GroupMapping.ToWire(group.Start);
                break;
        }

        return wire;
    }

    public static GroupSettings ToWire(ConsumerGroupSettings settings)
    {
        GroupSettings wire = new()
        {
            Topics = { settings.Topics },
            RetryScheduleMs = { settings.RetrySchedule.Select(static delay => (long)delay.TotalMilliseconds) },
        };
        if (settings.Visibility is { } visibility)
        {
            wire.VisibilityMs = (long)visibility.TotalMilliseconds;
        }

        if (settings.MaxAttempts is { } maxAttempts)
        {
            wire.MaxAttempts = maxAttempts;
        }

        if (settings.DeadLetter is { } deadLetter)
        {
            wire.DeadLetter = deadLetter;
        }

        if (settings.DeadLetterTopic is { } deadLetterTopic)
        {
            wire.DeadLetterTopic = deadLetterTopic;
        }

        if (settings.DurableLeases is { } durableLeases)
        {
            wire.DurableLeases = durableLeases;
        }

        if (settings.JobQueue is { } jobQueue)
        {
            wire.JobQueue = jobQueue;
        }

        if (settings.Observer is { } observer)
        {
            wire.Observer = observer;
        }

        if (settings.DeclaredBy is { } application)
        {
            wire.DeclaredBy = application;
        }

        AddFilterAndLimits(wire, settings);

        return wire;
    }

    public static ConsumerGroupDefinition FromWire(GroupDefinition group) =>
        new(group.Group)
        {
            Type = GroupMapping.FromWire(group.Type),
            Start = FromWire(group.Start, group.HasStartTimeMs ? group.StartTimeMs : null),
            KeepKeyOrder = group.Order == GroupOrder.Key,
            Assignor = GroupMapping.FromWire(group.Assignor),
            Settings = FromWire(group.Settings),
        };

    public static StartPosition FromWire(GroupStart start, long? timeMillis) =>
        timeMillis is { } time ? StartPosition.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(time))
        : start == GroupStart.Latest ? StartPosition.Latest
        : StartPosition.Earliest;

    public static ConsumerGroupSettings FromWire(GroupSettings settings) =>
        new()
        {
            Topics = [.. settings.Topics],
            Visibility = settings.HasVisibilityMs ? TimeSpan.FromMilliseconds(settings.VisibilityMs) : null,
            MaxAttempts = settings.HasMaxAttempts ? settings.MaxAttempts : null,
            RetrySchedule = [.. settings.RetryScheduleMs.Select(static delay => TimeSpan.FromMilliseconds(delay))],
            DeadLetter = settings.HasDeadLetter ? settings.DeadLetter : null,
            DeadLetterTopic = settings.HasDeadLetterTopic ? settings.DeadLetterTopic : null,
            DurableLeases = settings.DurableLeases,
            Filter = settings.HasFilter ? settings.Filter : null,
            Rate = settings.HasRate ? settings.Rate : null,
            Concurrency = settings.HasConcurrency ? settings.Concurrency : null,
            KeyRate = settings.HasKeyRate ? settings.KeyRate : null,
            KeyConcurrency = settings.HasKeyConcurrency ? settings.KeyConcurrency : null,
            Burst = settings.HasBurst ? settings.Burst : null,
            KeyBurst = settings.HasKeyBurst ? settings.KeyBurst : null,
            JobQueue = settings.HasJobQueue ? settings.JobQueue : null,
            Observer = settings.HasObserver ? settings.Observer : null,
            DeclaredBy = settings.HasDeclaredBy ? settings.DeclaredBy : null,
            SqsQueue = settings.SqsQueue,
        };

    private static void AddFilterAndLimits(GroupSettings wire, ConsumerGroupSettings settings)
    {
        if (settings.Filter is { } filter)
        {
            wire.Filter = filter;
        }

        if (settings.Rate is { } rate)
        {
            wire.Rate = rate;
        }

        if (settings.Concurrency is { } concurrency)
        {
            wire.Concurrency = concurrency;
        }

        if (settings.KeyRate is { } keyRate)
        {
            wire.KeyRate = keyRate;
        }

        if (settings.KeyConcurrency is { } keyConcurrency)
        {
            wire.KeyConcurrency = keyConcurrency;
        }

        if (settings.Burst is { } burst)
        {
            wire.Burst = burst;
        }

        if (settings.KeyBurst is { } keyBurst)
        {
            wire.KeyBurst = keyBurst;
        }
    }
}
