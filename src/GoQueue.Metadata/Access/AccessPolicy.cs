using System.Collections.Frozen;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Access;

/// <summary>
/// An immutable index of the ACLs for authorization checks. A check needs a few lookups, regardless of the number of exact-name ACLs.
/// Access is denied by default, and a deny ACL overrides any allow ACL. A topic's ACLs also cover its dead-letter topic: an ACL for
/// <c>orders</c> applies to <c>orders.dlq</c>.
/// </summary>
public sealed class AccessPolicy
{
    public static readonly AccessPolicy BuiltIn = new([], TenantRegistry.Empty);

    private readonly TenantRegistry tenants;
    private readonly FrozenDictionary<AccessSubject, SubjectRules> bySubject;

    public AccessPolicy(IEnumerable<AccessRule> rules, TenantRegistry tenants)
    {
        this.tenants = tenants;
        AccessRule[] all = [.. AccessRoles.Rules, .. rules];
        bySubject = all.GroupBy(static rule => rule.Subject)
            .ToFrozenDictionary(static subject => subject.Key, static subject => new SubjectRules([.. subject]));
    }

    /// <param name="user">The caller's user name.</param>
    /// <param name="roles">The roles from the credential. ACLs may grant more.</param>
    /// <param name="tenant">
    /// The credential's tenant. Only admins of the default tenant can access another tenant's resources. The cluster resource belongs to
    /// the default tenant.
    /// </param>
    /// <param name="action">A single operation.</param>
    /// <param name="name">The resource name with its tenant prefix; empty for the cluster. The resource need not exist.</param>
    public AccessDecision Decide(
        string user,
        IReadOnlyList<string> roles,
        string tenant,
        AccessActions action,
        ResourceKind kind,
        string name,
        AccessContext context = default
    )
    {
        // The brokers' own transactions move the dead letters of every tenant, although their ids have no tenant prefix.
        bool isInternal =
            kind == ResourceKind.Transaction && TransactionName.IsInternal(name) && (action == AccessActions.Publish || tenants.Count > 0);
        if ((isInternal || tenants.OwnerOf(name) != tenant) && !IsAdmin(user, roles, tenant))
        {
            return new AccessDecision(false, null) { IsForeign = true };
        }

        SubjectRules? own = bySubject.GetValueOrDefault(AccessSubject.User(user));
        if (own?.Admin is { } granted)
        {
            return new AccessDecision(true, granted);
        }

        for (int i = 0; i < roles.Count; i++)
        {
            if (roles[i] == AccessRoles.Admin)
            {
                return new AccessDecision(true, AccessRoles.AdminRule);
            }
        }

        if (kind == ResourceKind.Group && EscapedGroupName.IsEscaped(name))
        {
            return MatchEscapedGroup(own, roles, context, action, name);
        }

        AccessDecision decision = Match(own, roles, new Search(context, action, kind, name));
        if (decision.Rule is not null || action != AccessActions.Create || kind != ResourceKind.Topic)
        {
            return decision;
        }

        // As in Kafka, Create on the cluster allows creating any topic.
        AccessDecision onCluster = Decide(user, roles, tenant, action, ResourceKind.Cluster, "", context with { IsKafkaOnly = true });
        return onCluster.IsAllowed ? onCluster : decision;
    }

    /// <summary>An ACL can name a group by its Kafka group id, unless the id looks like the name of another tenant's group.</summary>
    private AccessDecision MatchEscapedGroup(
        SubjectRules? own,
        IReadOnlyList<string> roles,
        AccessContext context,
        AccessActions action,
        string name
    )
    {
        string[] spellings = [name, EscapedGroupName.WithoutSuffix(name), EscapedGroupName.ToId(name)];
        AccessDecision result = new(false, null);
        foreach (string spelling in spellings.Where(spelling => tenants.OwnerOf(spelling) == tenants.OwnerOf(name)))
        {
            AccessDecision decision = Match(own, roles, new Search(context, action, ResourceKind.Group, spelling));
            if (decision.Rule is { IsDenied: true })
            {
                return decision;
            }

            result = result.IsAllowed ? result : decision;
        }

        return result;
    }

    private AccessDecision Match(SubjectRules? own, IReadOnlyList<string> roles, Search search)
    {
        search.Look(own);
        search.Look(bySubject.GetValueOrDefault(AccessSubject.Everyone));
        for (int i = 0; i < roles.Count; i++)
        {
            search.Look(bySubject.GetValueOrDefault(AccessSubject.Role(roles[i])));
        }

        foreach (string role in own?.Roles ?? [])
        {
            search.Look(bySubject.GetValueOrDefault(AccessSubject.Role(role)));
        }

        return search.Result;
    }

    /// <summary>Whether this is an admin of the cluster.</summary>
    public bool IsAdmin(string user, IReadOnlyList<string> roles, string tenant) =>
        tenant == TenantName.Default && HasAdminRole(user, roles);

    private bool HasAdminRole(string user, IReadOnlyList<string> roles) =>
        roles.Contains(AccessRoles.Admin, StringComparer.Ordinal)
        || bySubject.GetValueOrDefault(AccessSubject.User(user))?.Admin is not null;

    private ref struct Search(AccessContext context, AccessActions action, ResourceKind kind, string name)
    {
        private readonly string? source = kind == ResourceKind.Topic ? DeadLetterTopic.SourceOf(name) : null;

        /// <summary>
        /// For a topic pattern, the text before its first *. Every topic that could match must be allowed, and none denied.
        /// </summary>
        private readonly string? head = kind == ResourceKind.Topic && name.IndexOf('*') is var star and >= 0 ? name[..star] : null;
        private AccessRule? allowing;
        private AccessRule? denying;

        public readonly AccessDecision Result => denying is not null ? new(false, denying) : new(allowing is not null, allowing);

        public void Look(SubjectRules? rules)
        {
            if (rules is null || denying is not null)
            {
                return;
            }

            Look(rules.Of(kind, name));
            if (source is not null)
            {
                Look(rules.Of(kind, source));
            }

            foreach (AccessRule rule in rules.Prefixes)
            {
                bool isMeant =
                    (head ?? name).StartsWith(rule.Name, StringComparison.Ordinal)
                    || (head is not null && rule.IsDenied && rule.Name.StartsWith(head, StringComparison.Ordinal));
                if (isMeant && (rule.Resource == kind || rule.Resource == ResourceKind.Any))
                {
                    Take(rule);
                }
            }

            if (head is not null)
            {
                Look(Array.FindAll(rules.Exact, Denies));
            }
        }

        private readonly Predicate<AccessRule> Denies
        {
            get
            {
                string begin = head!;
                return rule =>
                    rule.IsDenied && rule.Resource == ResourceKind.Topic && rule.Name.StartsWith(begin, StringComparison.Ordinal);
            }
        }

        private void Look(AccessRule[] rules)
        {
            foreach (AccessRule rule in rules)
            {
                Take(rule);
            }
        }

        private void Take(AccessRule rule)
        {
            if (rule.IsKafka)
            {
                // A literal name allows neither the dead-letter topic nor a topic pattern.
                bool isMatch = context.Matches(rule, action) && (rule.IsDenied || rule.IsPrefix || (head is null && rule.Name != source));
                denying ??= isMatch && rule.IsDenied ? rule : null;
                allowing ??= isMatch && !rule.IsDenied ? rule : null;
                return;
            }

            if (context.IsKafkaOnly)
            {
                return;
            }

            if (rule.IsDenied)
            {
                denying ??= (rule.Actions & action) != 0 ? rule : null;
            }
            else if ((rule.Actions & action) != 0 || action == AccessActions.Describe)
            {
                allowing ??= rule;
            }
        }
    }

    private sealed class SubjectRules
    {
        private readonly FrozenDictionary<(ResourceKind, string), AccessRule[]> exact;

        public SubjectRules(AccessRule[] rules)
        {
            Admin = Array.Find(rules, static rule => rule.GrantedRole == AccessRoles.Admin);
            Roles = [.. rules.Select(static rule => rule.GrantedRole).OfType<string>()];
            Prefixes = [.. rules.Where(static rule => rule is { GrantedRole: null, IsPrefix: true })];
            Exact = [.. rules.Where(static rule => rule is { GrantedRole: null, IsPrefix: false })];
            exact = Exact
                .GroupBy(static rule => (rule.Resource, rule.Name))
                .ToFrozenDictionary(static same => same.Key, static same => same.ToArray());
        }

        /// <summary>The ACL that grants this user the admin role.</summary>
        public AccessRule? Admin { get; }

        /// <summary>The roles that ACLs grant to this user.</summary>
        public string[] Roles { get; }

        public AccessRule[] Prefixes { get; }

        public AccessRule[] Exact { get; }

        public AccessRule[] Of(ResourceKind kind, string name) => exact.GetValueOrDefault((kind, name)) ?? [];
    }
}
