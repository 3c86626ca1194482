using System.Collections.Frozen;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Access;

/// <summary>
/// The rules, made ready for questions: immutable, and an answer costs a few look-ups however many rules for exact names there are. What no rule allows is denied, and a rule
/// that denies is stronger than any that allow. Dead letters belong to their topic: a rule for <c>orders</c> is one for <c>orders.dlq</c> too.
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
        bySubject = all.GroupBy(static rule => rule.Subject).ToFrozenDictionary(static subject => subject.Key, static subject => new SubjectRules([.. subject]));
    }

    /// <param name="user">Who asks.</param>
    /// <param name="roles">That the credential gives; rules may give more.</param>
    /// <param name="tenant">Of the credential. Nobody has any right to what is another tenant's, but for admins of the default one, who are above tenants. The cluster is the default one's.</param>
    /// <param name="action">One.</param>
    /// <param name="name">Of the resource with its tenant before it, whether or not it exists; empty for the cluster.</param>
    public AccessDecision Decide(string user, IReadOnlyList<string> roles, string tenant, AccessActions action, ResourceKind kind, string name)
    {
        // The brokers' own transactions move the dead letters of every tenant, although their ids have no tenant prefix.
        bool isInternal = kind == ResourceKind.Transaction && TransactionName.IsOwn(name)
            && (action == AccessActions.Publish || tenants.Count > 0);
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

        Search search = new(action, kind, name);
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
    public bool IsAdmin(string user, IReadOnlyList<string> roles, string tenant) => tenant == TenantName.Default && HasAdminRole(user, roles);

    private bool HasAdminRole(string user, IReadOnlyList<string> roles) => roles.Contains(AccessRoles.Admin, StringComparer.Ordinal) || bySubject.GetValueOrDefault(AccessSubject.User(user))?.Admin is not null;

    private ref struct Search(AccessActions action, ResourceKind kind, string name)
    {
        private readonly string? source = kind == ResourceKind.Topic ? DeadLetterTopic.SourceOf(name) : null;

        /// <summary>Of a pattern of topics, what stands before its first *: all that may be meant has to be allowed, and nothing of it denied.</summary>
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
                bool isMeant = (head ?? name).StartsWith(rule.Name, StringComparison.Ordinal) || (head is not null && rule.IsDenied && rule.Name.StartsWith(head, StringComparison.Ordinal));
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
                return rule => rule.IsDenied && rule.Resource == ResourceKind.Topic && rule.Name.StartsWith(begin, StringComparison.Ordinal);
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
            exact = Exact.GroupBy(static rule => (rule.Resource, rule.Name))
                .ToFrozenDictionary(static same => same.Key, static same => same.ToArray());
        }

        /// <summary>The rule that makes this user an admin.</summary>
        public AccessRule? Admin { get; }

        /// <summary>That rules give to this user.</summary>
        public string[] Roles { get; }

        public AccessRule[] Prefixes { get; }

        public AccessRule[] Exact { get; }

        public AccessRule[] Of(ResourceKind kind, string name) => exact.GetValueOrDefault((kind, name)) ?? [];
    }
}
