using System.IO.Enumeration;
using GoQueue.Client.Telemetry;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>Creates the missing parts of a job queue, and checks the existing parts. Safe to retry and to run concurrently.</summary>
internal static class JobQueueSetup
{
    private static readonly TimeSpan DefaultHistory = TimeSpan.FromDays(7);

    private static readonly TimeSpan[] RetrySchedule =
    [
        TimeSpan.FromSeconds(10),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(5),
        TimeSpan.FromMinutes(30),
        TimeSpan.FromHours(2),
        TimeSpan.FromHours(6),
        TimeSpan.FromHours(12),
        TimeSpan.FromHours(24),
        TimeSpan.FromHours(24),
    ];

    public static async Task<TopicDescription> RunAsync(
        GoQueueClient client,
        ClientLog log,
        string name,
        JobQueueOptions options,
        CancellationToken cancellationToken
    )
    {
        if (options.History?.TotalMilliseconds < 1)
        {
            throw new GoQueueException(ErrorCode.InvalidConfiguration, "the history of a job queue must be positive");
        }

        TopicConfiguration settings = new() { KeepUnsettled = true, JobHistory = options.History ?? DefaultHistory };
        TopicDescription? existing = await FindAsync(client.Admin, name, cancellationToken).ConfigureAwait(false);
        TopicDescription topic = existing
            ?? await client.Admin.CreateTopicIfNotExistsAsync(name, options.Partitions, settings, cancellationToken).ConfigureAwait(false);
        if (topic.Configuration.JobHistory is null or { Ticks: 0 })
        {
            throw new GoQueueException(
                ErrorCode.InvalidConfiguration,
                $"topic '{name}' exists without a job history: set jobHistoryMs (goqueue topic alter {name} --job-history 7d)"
            );
        }

        string group = options.Group ?? name;
        try
        {
            await EnsureGroupAsync(client.Groups, group, name, options.KeepKeyOrder, mark: true, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException older) when (older.Code == ErrorCode.InvalidArgument)
        {
            // A cluster below format level 5 rejects the mark. Any other invalid argument fails again.
            await EnsureGroupAsync(client.Groups, group, name, options.KeepKeyOrder, mark: null, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException denied)
            when (denied.Code == ErrorCode.PermissionDenied && group == name && existing?.Configuration.KeepUnsettled == true)
        {
            if (await MayDescribeAsync(client.Groups, group, cancellationToken).ConfigureAwait(false))
            {
                throw;
            }

            // An application that only enqueues has no permission on the group. The topic keeps its jobs in any case.
            log.QueueGroupUnchecked(name, group);
        }

        return topic;
    }

    private static async Task<TopicDescription?> FindAsync(GoQueueAdmin admin, string name, CancellationToken cancellationToken)
    {
        try
        {
            return await admin.DescribeTopicAsync(name, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException missing) when (missing.Code == ErrorCode.UnknownTopic)
        {
            return null;
        }
    }

    private static async Task<bool> MayDescribeAsync(GoQueueGroupAdmin groups, string name, CancellationToken cancellationToken)
    {
        try
        {
            await groups.DescribeAsync(name, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (GoQueueException failure) when (!failure.IsRetriable)
        {
            return failure.Code != ErrorCode.PermissionDenied;
        }
    }

    private static async Task EnsureGroupAsync(
        GoQueueGroupAdmin groups,
        string name,
        string topic,
        bool keepsKeyOrder,
        bool? mark,
        CancellationToken cancellationToken
    )
    {
        ConsumerGroupDefinition wanted = new(name)
        {
            Type = ConsumerGroupType.Shared,
            KeepKeyOrder = keepsKeyOrder ? true : null,
            Settings = new()
            {
                Topics = [topic],
                JobQueue = mark,
                DurableLeases = true,
                RetrySchedule = RetrySchedule,
            },
        };
        ConsumerGroupDescription group;
        try
        {
            await groups.CreateAsync(wanted, cancellationToken).ConfigureAwait(false);
            return;
        }
        catch (GoQueueException exists) when (exists.Code == ErrorCode.GroupAlreadyExists)
        {
            group = await groups.DescribeAsync(name, cancellationToken).ConfigureAwait(false);
        }

        if (group.Type != ConsumerGroupType.Shared)
        {
            throw new GoQueueException(ErrorCode.GroupTypeMismatch, $"group '{name}' exists, but is not shared: choose another group name");
        }

        if (keepsKeyOrder && !group.KeepsKeyOrder)
        {
            throw new GoQueueException(
                ErrorCode.GroupTypeMismatch,
                $"group '{name}' exists without key order, which cannot be added later"
            );
        }

        if (group.Settings is null && group.Positions.All(position => position.Partition.Topic == topic))
        {
            // A worker that started first has created the group without settings.
            await groups.DeclareAsync(wanted, cancellationToken).ConfigureAwait(false);
        }
        else if (group.Settings?.Topics.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false)) != true)
        {
            throw new GoQueueException(
                ErrorCode.InvalidConfiguration,
                $"group '{name}' exists, but is not declared with topic '{topic}': add the topic to the group, or choose another group name"
            );
        }
    }
}
