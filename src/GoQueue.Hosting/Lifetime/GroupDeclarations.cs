using System.Collections.Concurrent;
using System.Reflection;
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
        if (options.IsDeclared && settings.Options.Handlers.Exists(handler => handler.Group == group))
        {
            wanted = wanted with { Settings = wanted.Settings with { DeclaredBy = application } };
        }

        if (options.IsDeclared || (current?.DeclaredBy == application && !options.IsManagedElsewhere))
        {
            // A mock of the client may return null.
            ConsumerGroupDefinition? declared = await client.Groups.DeclareAsync(wanted, cancellationToken).ConfigureAwait(false);
            if (Changes(current, declared?.Settings) is { Length: > 0 } changes)
            {
                log.GroupChanged(group, changes);
            }
        }
        else if (!options.IsManagedElsewhere && current is not null)
        {
            if (Changes(wanted.Settings with { Topics = current.Topics }, current) is { Length: > 0 } kept)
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

    private static string Changes(ConsumerGroupSettings? before, ConsumerGroupSettings? after) =>
        string.Join(
            "; ",
            typeof(ConsumerGroupSettings)
                .GetProperties()
                .Where(static setting => setting.Name != nameof(ConsumerGroupSettings.DeclaredBy))
                .Select(setting => (setting.Name, From: TextOf(setting, before), To: TextOf(setting, after)))
                .Where(static change => change.From != change.To)
                .Select(static change => $"{change.Name}: {change.From} -> {change.To}")
        );

    private static string TextOf(PropertyInfo setting, ConsumerGroupSettings? settings) =>
        (settings is null ? null : setting.GetValue(settings)) switch
        {
            null or IReadOnlyList<string> { Count: 0 } or IReadOnlyList<TimeSpan> { Count: 0 } => "none",
            false when setting.Name == nameof(ConsumerGroupSettings.DurableLeases) => "none",
            IReadOnlyList<string> names => string.Join(',', names),
            IReadOnlyList<TimeSpan> delays => string.Join(',', delays),
            { } value => $"{value}",
        };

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
