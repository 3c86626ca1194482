using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Access;

/// <summary>Keeps a restored topic unreadable for the users who cannot read its source topic.</summary>
public static class RestoredAccess
{
    /// <summary>Returns the deny ACLs that the cluster needs before the restored topic appears.</summary>
    /// <param name="saved">The ACLs in the backup. The source topic may have lost its ACLs since, or belong to another cluster.</param>
    public static AccessRule[] MissingDenials(MetadataImage image, IEnumerable<AccessRule> saved, string source, string target)
    {
        HashSet<AccessRule> present = [.. DenialsOf(image.Access.Rules, target, target)];
        return [.. DenialsOf(image.Access.Rules.Concat(saved), source, target).Where(present.Add)];
    }

    /// <summary>Returns an error if the name of the restored topic gives it readers that the source topic does not have.</summary>
    public static Error? CheckName(MetadataImage image, string source, string target)
    {
        if ((TenantName.Of(source) ?? TenantName.Default) != (TenantName.Of(target) ?? TenantName.Default))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"topic {target} would belong to another tenant than {source}, whose messages that tenant may not read; "
                    + "choose a name in the same tenant"
            );
        }

        return (FindWider(image, source, target) ?? FindWider(image, DeadLetterTopic.Of(source), DeadLetterTopic.Of(target))) is { } wider
            ? new Error(
                ErrorCode.InvalidArgument,
                $"ACL {wider.Id} ({wider}) would expose the messages of {source} under the name {target}; "
                    + "choose another name, or remove the ACL"
            )
            : null;
    }

    private static IEnumerable<AccessRule> DenialsOf(IEnumerable<AccessRule> rules, string topic, string newName) =>
        rules
            .Where(rule => rule.IsDenied && Covers(rule, topic))
            .Select(rule => rule with { Id = 0, Resource = ResourceKind.Topic, Name = newName, IsPrefix = false });

    private static AccessRule? FindWider(MetadataImage image, string source, string target)
    {
        AccessRule[] readers = [.. AccessRoles.Rules.Concat(image.Access.Rules).Where(rule => AllowsReading(rule, source))];
        return image.Access.Rules.FirstOrDefault(rule =>
            AllowsReading(rule, target) && !Array.Exists(readers, reader => Includes(image, reader, rule))
        );
    }

    /// <summary>Returns whether the first ACL applies to every caller to which the second applies.</summary>
    private static bool Includes(MetadataImage image, AccessRule reader, AccessRule rule) =>
        (reader.Host.Length == 0 || reader.Host == rule.Host)
        && (
            reader.Subject == rule.Subject
            || reader.Subject == AccessSubject.Everyone
            || image.Access.Rules.Any(grant =>
                grant.Subject == rule.Subject && grant.GrantedRole is { } role && reader.Subject == AccessSubject.Role(role)
            )
        );

    private static bool AllowsReading(AccessRule rule, string topic) =>
        !rule.IsDenied && (rule.Actions & AccessActions.Consume) != 0 && Covers(rule, topic);

    private static bool Covers(AccessRule rule, string topic) =>
        rule is { GrantedRole: null, Resource: ResourceKind.Topic or ResourceKind.Any }
        && (
            rule.IsPrefix
                ? topic.StartsWith(rule.Name, StringComparison.Ordinal)
                : rule.Name == topic || (rule.Name == DeadLetterTopic.SourceOf(topic) && (rule.IsDenied || !rule.IsKafka))
        );
}
