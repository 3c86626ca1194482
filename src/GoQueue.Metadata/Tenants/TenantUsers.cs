using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Tenants;

/// <summary>
/// Decides which tenant an ACL or a user quota belongs to (docs/adr/0080). From format level 3, the user <c>billing</c> of the tenant acme
/// is named <c>acme/billing</c>. Below that level, a user name applies in every tenant, as it does on the nodes of older releases.
/// </summary>
public static class TenantUsers
{
    /// <summary>Returns the name under which ACLs and quotas refer to a user. An empty name stays empty.</summary>
    public static string Qualify(MetadataImage image, string tenant, string user) =>
        image.Level < FeatureLevel.TenantUsers || user.Length == 0 ? user : TenantName.PrefixOf(tenant) + user;

    /// <summary>
    /// Returns the tenant in which an ACL applies, or null if it applies within every tenant. Only admins can create the latter kind: the
    /// definition of a role, and a native ACL that denies all users.
    /// </summary>
    public static string? TenantOf(AccessRule rule, TenantRegistry tenants) =>
        rule switch
        {
            { Name.Length: > 0 } or { Resource: ResourceKind.Cluster } => tenants.OwnerOf(rule.Name),
            { Subject.Kind: SubjectKind.Role } or { Subject.Kind: SubjectKind.Everyone, IsDenied: true, IsKafka: false } => null,
            _ => tenants.OwnerOf(rule.Subject.Name),
        };

    /// <summary>Returns the qualified name of the only user with this name and an API key; otherwise the name as given.</summary>
    public static string Resolve(MetadataImage image, string user) =>
        TenantsByUser(image)[user].ToArray() is [string only] ? Qualify(image, only, user) : user;

    /// <summary>Returns the ACLs that apply only in the default tenant, although their user has API keys only in other tenants.</summary>
    public static IEnumerable<AccessRule> FindIneffectiveRules(MetadataImage image)
    {
        if (image.Level < FeatureLevel.TenantUsers || image.Tenants.Count == 0)
        {
            return [];
        }

        ILookup<string, string> tenants = TenantsByUser(image);
        return image.Access.Rules.Where(rule =>
            NamesNoTenant(rule, image)
            && tenants.Contains(rule.Subject.Name)
            && tenants[rule.Subject.Name].All(tenant => tenant != TenantName.Default && !image.Access.Contains(CopyFor(rule, tenant)))
        );
    }

    /// <summary>Adapts the ACLs, the quotas and the creators of topics when the cluster's level rises to 3.</summary>
    internal static MetadataImage Migrate(MetadataImage image, byte toLevel, long version)
    {
        if (image.Level >= FeatureLevel.TenantUsers || toLevel < FeatureLevel.TenantUsers || image.Tenants.Count == 0)
        {
            return image;
        }

        ILookup<string, string> tenants = TenantsByUser(image);
        TopicRegistry registry = image.Registry;
        foreach (TopicImage topic in image.Topics)
        {
            string tenant = image.Tenants.OwnerOf(topic.Name);
            if (tenant != TenantName.Default && tenants[topic.Creator.User].Contains(tenant))
            {
                Creator creator = Creator.Of(TenantName.PrefixOf(tenant) + topic.Creator.User, topic.Creator.Client);
                registry = registry.Replace(topic.Renamed(topic.Name, version, creator), []);
            }
        }

        return CopyToQualifiedNames(image with { Registry = registry });
    }

    /// <summary>
    /// Copies ACLs and quotas of a level below 3 to the qualified names of the users that have API keys. A permission is copied only if the
    /// name is unique, because it could be meant for any of the users. Restrictions are always copied.
    /// </summary>
    internal static MetadataImage CopyToQualifiedNames(MetadataImage image)
    {
        if (image.Tenants.Count == 0)
        {
            return image;
        }

        ILookup<string, string> tenants = TenantsByUser(image);
        IEnumerable<AccessRule> copies =
            from rule in image.Access.Rules
            where NamesNoTenant(rule, image) && (rule.IsDenied || tenants[rule.Subject.Name].Count() == 1)
            orderby rule.IsDenied descending // in case the limit of ACLs is reached
            // The user of a token can belong to any tenant.
            from tenant in rule.IsDenied ? image.Tenants.All.Select(static one => one.Name) : tenants[rule.Subject.Name]
            where tenant != TenantName.Default
            select CopyFor(rule, tenant);
        AccessRegistry access = image.Access;
        foreach (AccessRule copy in copies.Where(static copy => copy.Validate() is null))
        {
            access = access.With(new AccessChange.AddRule(copy)) is { IsOk: true } added ? added.Value : access;
        }

        QuotaRegistry quotas = image.Quotas;
        foreach ((QuotaSubject subject, Quota quota) in image.Quotas.All.Where(static pair => pair.Key.Kind == QuotaKind.User))
        {
            foreach (
                QuotaSubject copy in tenants[subject.Name].Select(one => subject with { Name = TenantName.PrefixOf(one) + subject.Name })
            )
            {
                bool isMissing = quotas.Of(copy) == Quota.None && copy.Validate() is null && quotas.Count < QuotaRegistry.MaxCount;
                quotas = isMissing ? quotas.With(copy, quota) : quotas;
            }
        }

        return image with
        {
            Access = access,
            Quotas = quotas,
        };
    }

    private static bool NamesNoTenant(AccessRule rule, MetadataImage image) =>
        rule is { Subject.Kind: SubjectKind.User, Name.Length: 0, Resource: not ResourceKind.Cluster }
        && image.Tenants.OwnerOf(rule.Subject.Name) == TenantName.Default;

    private static AccessRule CopyFor(AccessRule rule, string tenant) =>
        rule with
        {
            Id = 0,
            Subject = AccessSubject.User(TenantName.PrefixOf(tenant) + rule.Subject.Name),
        };

    private static ILookup<string, string> TenantsByUser(MetadataImage image) =>
        image
            .Access.Keys.Select(static key => (key.User, key.Tenant))
            .Distinct()
            .ToLookup(static one => one.User, static one => one.Tenant);
}
