using System.Globalization;
using System.Reflection;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Planning;

/// <summary>
/// Computes the admin-visible differences between two images: nodes, topics and partition placement, settings, access, tenants, quotas and
/// schemas. Each registry is compared as a list of named text values. Unchanged registries are skipped by reference equality.
/// </summary>
public static class ImageDifference
{
    /// <summary>The topic settings with their public API names.</summary>
    private static readonly (string Name, PropertyInfo Property)[] Settings =
    [
        .. typeof(TopicSettings)
            .GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Select(static property =>
                (JsonNamingPolicy.CamelCase.ConvertName(property.Name.Replace("Millis", "Ms", StringComparison.Ordinal)), property)
            )
            .OrderBy(static setting => setting.Item1, StringComparer.Ordinal),
    ];

    /// <summary>Returns the changes between two images. The result is identical on every node.</summary>
    /// <param name="after">An image derived from <paramref name="before"/>.</param>
    public static IReadOnlyList<PlannedChange> Between(MetadataImage before, MetadataImage after) =>
        [
            .. Compare(before.BrokerRegistry, after.BrokerRegistry, static registry =>
                registry.InOrder.Select(static broker => ($"node {broker.Node}", (string?)(broker.IsDraining ? "draining" : "active")))
            ),
            .. Topics(before, after),
            .. Losses(before, after),
            .. Compare(before, after, static image =>
                [
                    (
                        "reassignment throttle in bytes/s",
                        image.ReassignmentBytesPerSecond == 0 ? null : Text(image.ReassignmentBytesPerSecond)
                    ),
                ]
            ),
            .. Compare(before.Settings, after.Settings, static settings =>
                settings.Select(static setting =>
                    (setting.Node is { } node ? $"{setting.Key} of node {node}" : setting.Key, (string?)setting.Value)
                )
            ),
            .. Compare(before.Access, after.Access, Of),
            .. Compare(before.Tenants, after.Tenants, static tenants =>
                tenants.All.Select(static tenant => ($"tenant {tenant.Name}", (string?)"there"))
            ),
            .. Compare(before.Quotas, after.Quotas, static quotas =>
                quotas.All.SelectMany(static quota =>
                    quota.Value.Limits.Select(limit => ($"{limit.Key.Name()} of {quota.Key}", (string?)Text(limit.Value)))
                )
            ),
            .. Compare(before.Schemas, after.Schemas, Of),
        ];

    private static IEnumerable<PlannedChange> Topics(MetadataImage before, MetadataImage after)
    {
        foreach (TopicImage topic in after.TopicsChangedSince(before.Version).OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            if (before.TryGetTopic(topic.Id, out TopicImage? was))
            {
                IEnumerable<PlannedChange> settings = Compare(was.Settings, topic.Settings, all =>
                    Settings
                        .Select(setting => ($"{setting.Name} of {topic.Name}", SettingText(setting.Property.GetValue(all))))
                        .Append(
                            (
                                $"minInSyncReplicas of {topic.Name} after the reassignment",
                                all.PendingMinInSyncReplicas == 0 ? null : Text(all.PendingMinInSyncReplicas)
                            )
                        )
                );
                foreach (PlannedChange change in settings.Concat(Compare(was, topic, Of)))
                {
                    yield return change;
                }
            }
        }
    }

    private static IEnumerable<PlannedChange> Losses(MetadataImage before, MetadataImage after) =>
        after
            .Events.Where(loss => loss.Version > before.Version)
            .Select(loss => new PlannedChange(
                $"acknowledged messages of {(after.TryGetTopic(loss.Partition.Topic, out TopicImage? topic) ? topic.Name : loss.Partition.Topic)}/{loss.Partition.Partition}",
                "kept",
                $"lost if {loss.Leader} does not have them"
            ));

    private static IEnumerable<(string, string?)> Of(TopicImage topic) =>
        topic.Partitions.SelectMany(partition =>
            new (string, string?)[]
            {
                ($"replicas of {topic.Name}/{partition.Index}", string.Join(", ", partition.Target)),
                ($"leader of {topic.Name}/{partition.Index}", partition.Leader?.ToString() ?? "none"),
                ($"key share of {topic.Name}/{partition.Index}", ShareOf(topic, partition)),
            }
        );

    /// <summary>Enum values and booleans are shown in kebab case. Other values, such as subjects, are case-sensitive.</summary>
    private static string? SettingText(object? value) =>
        value is Enum or bool
            ? JsonNamingPolicy.KebabCaseLower.ConvertName($"{value}")
            : Convert.ToString(value, CultureInfo.InvariantCulture);

    private static string ShareOf(TopicImage topic, PartitionImage partition)
    {
        double share =
            topic.Settings.Partitioner != Partitioner.Ranges
                ? 1.0 / topic.Partitions.Count
                : (partition.Keys.Last - (double)partition.Keys.First + 1) / (1L << 32);
        return string.Create(CultureInfo.InvariantCulture, $"{100 * share:0.##} %");
    }

    private static IEnumerable<(string, string?)> Of(AccessRegistry access) =>
        [
            .. access.Keys.Select(static key =>
                (
                    $"key {key.Id} of {key.User}",
                    (string?)
                        $"{(key.Roles.Count == 0 ? "no role" : string.Join(", ", key.Roles))}{(key.Expires.IsNone ? string.Empty : $", until {DateTimeOffset.FromUnixTimeMilliseconds(key.Expires.Value):u}")}"
                )
            ),
            .. access.Rules.Select(static rule => ($"rule {rule.Id}", (string?)rule.ToString())),
        ];

    private static IEnumerable<(string, string?)> Of(SchemaRegistry schemas) =>
        [
            ("default compatibility", SchemaNames.Of(schemas.Compatibility)),
            ("default mode", schemas.Mode.ToString()),
            .. schemas.All.SelectMany(static subject =>
                new (string, string?)[]
                {
                    ($"compatibility of {subject.Name}", subject.Compatibility is { } level ? SchemaNames.Of(level) : null),
                    ($"mode of {subject.Name}", subject.Mode?.ToString()),
                }.Concat(
                    subject.Versions.Select(version =>
                        (
                            $"version {version.Version} of {subject.Name}",
                            (string?)(version.IsDeleted ? "soft-deleted, still readable by id" : "active")
                        )
                    )
                )
            ),
        ];

    /// <summary>Lists the changes to existing items in their original order, followed by new items.</summary>
    /// <param name="list">Returns uniquely named items. A null value means that the item is absent.</param>
    private static IEnumerable<PlannedChange> Compare<T>(T before, T after, Func<T, IEnumerable<(string What, string? Is)>> list)
        where T : class
    {
        if (ReferenceEquals(before, after))
        {
            yield break;
        }

        Dictionary<string, string?> now = list(after).ToDictionary(static one => one.What, static one => one.Is, StringComparer.Ordinal);
        foreach ((string what, string? was) in list(before))
        {
            now.Remove(what, out string? becomes);
            if (becomes != was)
            {
                yield return new PlannedChange(what, was, becomes);
            }
        }

        foreach ((string what, string? becomes) in list(after).Where(one => one.Is is not null && now.ContainsKey(one.What)))
        {
            yield return new PlannedChange(what, null, becomes);
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
