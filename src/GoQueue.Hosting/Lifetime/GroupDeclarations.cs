using System.Collections.Concurrent;
using GoQueue.Client;
using GoQueue.Core;
using Microsoft.Extensions.Hosting;

namespace GoQueue.Hosting;

/// <summary>
/// Makes a group's settings in the broker match the application's. The group records which application declared it for its handlers, so
/// that a later version without settings removes them. Settings from an operator or another application stay.
/// </summary>
internal sealed class GroupDeclarations(IGoQueueClient client, HostSettings settings, IHostEnvironment? environment, HostingLog log)
{
    private const int MaxNameLength = 256;

    private readonly string application = string.Concat(
        (environment?.ApplicationName is { Length: > 0 } name ? name : "application")
            .Take(MaxNameLength)
            .Select(static letter => char.IsAscii(letter) ? letter : '?')
    );
    private readonly ConcurrentDictionary<string, bool> filteredElsewhere = new(StringComparer.Ordinal);

    public async Task DeclareAsync(string group, GroupOptions options, CancellationToken cancellationToken)
    {
        ConsumerGroupSettings? current = await FindSettingsAsync(group, cancellationToken).ConfigureAwait(false);
        ConsumerGroupDefinition wanted = options.ToDefinition(group);
        bool hasHandler = settings.Options.Handlers.Exists(handler => handler.Group == group);
        if (options.IsDeclared && hasHandler)
        {
            wanted = wanted with { Settings = wanted.Settings with { DeclaredBy = application } };
        }

        if (options.JobQueue == true || options.Queue is not null)
        {
            await WarnOfOrdinaryTopicsAsync(group, options, cancellationToken).ConfigureAwait(false);
        }

        if (options.IsDeclared || (hasHandler && current?.DeclaredBy == application && !options.IsManagedElsewhere))
        {
            await client.Groups.DeclareAsync(wanted, cancellationToken).ConfigureAwait(false); // The client logs the changes.
        }
        else if (!options.IsManagedElsewhere && options.Queue is null && current is not null)
        {
            if (GroupChanges.Describe(wanted.Settings with { Topics = current.Topics }, current) is { Length: > 0 } kept)
            {
                log.GroupHasOtherSettings(group, kept);
            }

            if (current.Filter is not null)
            {
                filteredElsewhere[group] = true;
            }
        }
    }

    /// <summary>Describes a filter that makes a handler skip messages although the application declares none, or returns null.</summary>
    public async Task<string?> FindUndeclaredFilterAsync(CancellationToken cancellationToken)
    {
        foreach (string group in filteredElsewhere.Keys)
        {
            if (await FindSettingsAsync(group, cancellationToken).ConfigureAwait(false) is { Filter: { } filter })
            {
                return $"group '{group}' skips messages because of the filter '{filter}', which this application does not declare; "
                    + "call AddGroup to remove it, or set IsManagedElsewhere to keep it";
            }

            filteredElsewhere.TryRemove(group, out _);
        }

        return null;
    }

    private async Task WarnOfOrdinaryTopicsAsync(string group, GroupOptions options, CancellationToken cancellationToken)
    {
        foreach (string name in options.Topics.Where(static topic => !topic.Contains('*')))
        {
            try
            {
                TopicDescription? topic = await client.Admin.DescribeTopicAsync(name, cancellationToken).ConfigureAwait(false);
                if (topic is { Configuration: { KeepUnsettled: not true } or { JobHistory: null or { Ticks: 0 } } })
                {
                    log.NotAJobQueue(name, group);
                }
            }
            catch (GoQueueException failure) when (!failure.IsRetriable)
            {
                // The declaration or the consumer reports the error.
            }
        }
    }

    /// <summary>Returns null if the group is not declared. The declaration or the consumer reports a non-retriable error.</summary>
    private async Task<ConsumerGroupSettings?> FindSettingsAsync(string group, CancellationToken cancellationToken)
    {
        try
        {
            ConsumerGroupDescription? description = await client.Groups.DescribeAsync(group, cancellationToken).ConfigureAwait(false);
            return description?.Settings;
        }
        catch (GoQueueException failure) when (!failure.IsRetriable && failure.Code != ErrorCode.Unauthenticated)
        {
            return null;
        }
    }
}
