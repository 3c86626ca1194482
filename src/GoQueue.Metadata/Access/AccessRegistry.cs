using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Access;

/// <summary>
/// The API keys and ACLs of an image. Immutable. The instance changes only when a key or ACL changes, so cached decisions can be validated
/// by reference comparison.
/// </summary>
public sealed class AccessRegistry
{
    public const int MaxKeys = 10_000;
    public const int MaxRules = 10_000;

    public static readonly AccessRegistry Empty = new(
        ImmutableSortedDictionary.Create<string, AccessKey>(StringComparer.Ordinal),
        ImmutableSortedDictionary<long, AccessRule>.Empty,
        ImmutableSortedSet<AccessRule>.Empty.WithComparer(Comparer<AccessRule>.Create(CompareContents)),
        nextRule: 1
    );

    private readonly ImmutableSortedDictionary<string, AccessKey> keys;
    private readonly ImmutableSortedDictionary<long, AccessRule> rules;

    /// <summary>The ACLs without their ids.</summary>
    private readonly ImmutableSortedSet<AccessRule> contents;

    private AccessRegistry(
        ImmutableSortedDictionary<string, AccessKey> keys,
        ImmutableSortedDictionary<long, AccessRule> rules,
        ImmutableSortedSet<AccessRule> contents,
        long nextRule
    )
    {
        this.keys = keys;
        this.contents = contents;
        this.rules = rules;
        NextRule = nextRule;
    }

    public int KeyCount => keys.Count;

    public int RuleCount => rules.Count;

    /// <summary>The keys in ordinal order of their ids.</summary>
    public IEnumerable<AccessKey> Keys => keys.Values;

    /// <summary>The ACLs, oldest first.</summary>
    public IEnumerable<AccessRule> Rules => rules.Values;

    /// <summary>The id of the next ACL. Ids are never reused.</summary>
    internal long NextRule { get; }

    /// <summary>True if there is a cluster admin whose access does not expire. Takes linear time in keys and ACLs.</summary>
    internal bool HasPermanentAdmin(TenantRegistry tenants) =>
        Keys.Any(static key => key.IsAdmin && key.Expires.IsNone)
        || Rules.Any(rule => rule.GrantedRole == AccessRoles.Admin && tenants.OwnerOf(rule.Subject.Name) == TenantName.Default);

    /// <summary>Returns whether the registry has the ACL, under any id.</summary>
    public bool Contains(AccessRule rule) => contents.Contains(rule with { Id = 0 });

    public bool TryGetKey(string id, [MaybeNullWhen(false)] out AccessKey key) => keys.TryGetValue(id, out key);

    /// <summary>Returns the key mapped to a certificate's common name, or null. Takes linear time in keys.</summary>
    public AccessKey? OfCertificate(string name) => name.Length == 0 ? null : Keys.FirstOrDefault(key => key.Certificate == name);

    public bool TryGetRule(long id, [MaybeNullWhen(false)] out AccessRule rule) => rules.TryGetValue(id, out rule);

    /// <summary>Returns the registry with the change applied, or <c>PreconditionFailed</c>.</summary>
    internal Result<AccessRegistry> With(AccessChange change) =>
        change switch
        {
            AccessChange.AddKey { Key: var key } => keys.ContainsKey(key.Id) ? Failed($"key {key.Id} already exists")
            : OfCertificate(key.Certificate) is { } taken
                ? Failed($"certificates for {key.Certificate} are already mapped to {taken.User}; revoke key {taken.Id} first")
            : keys.Count == MaxKeys ? Failed($"the cluster has reached the limit of {MaxKeys} keys; revoke unused keys")
            : With(key),
            AccessChange.ExpireKey(var id, var at) => !keys.TryGetValue(id, out AccessKey? expiring) ? NoKey(id)
            : expiring.IsExpired(at) ? this
            : With(expiring with { Expires = at }),
            AccessChange.RemoveKey(var id) => keys.ContainsKey(id)
                ? new AccessRegistry(keys.Remove(id), rules, contents, NextRule)
                : NoKey(id),
            AccessChange.AddRule { Rule: var rule } => Contains(rule) ? this
            : rules.Count == MaxRules
                ? Failed($"the cluster has reached the limit of {MaxRules} ACLs; one ACL with a prefix can replace many")
            : new AccessRegistry(keys, rules.Add(NextRule, rule with { Id = NextRule }), contents.Add(rule), NextRule + 1),
            AccessChange.RemoveRule(var id) => rules.ContainsKey(id)
                ? new AccessRegistry(keys, rules.Remove(id), contents.Remove(rules[id] with { Id = 0 }), NextRule)
                : Failed($"ACL {id} does not exist"),
            _ => throw new InvariantViolationException($"change {change.GetType().Name} has no rule"),
        };

    /// <summary>Returns the registry in which the next ACL gets at least this id.</summary>
    internal AccessRegistry SkipRuleIdsBelow(long id) => id > NextRule ? new AccessRegistry(keys, rules, contents, id) : this;

    /// <summary>Builds the registry from a snapshot. Returns null if entries are invalid, unsorted or duplicated.</summary>
    internal static AccessRegistry? Of(IReadOnlyList<AccessKey> keys, IReadOnlyList<AccessRule> rules, long nextRule)
    {
        bool isFine = nextRule >= 1 && (rules.Count == 0 || rules[^1].Id < nextRule);
        for (int i = 0; i < keys.Count; i++)
        {
            isFine &= keys[i].Validate() is null && (i == 0 || string.CompareOrdinal(keys[i - 1].Id, keys[i].Id) < 0);
        }

        for (int i = 0; i < rules.Count; i++)
        {
            isFine &= rules[i].Validate() is null && rules[i].Id > (i == 0 ? 0 : rules[i - 1].Id);
        }

        return !isFine ? null
            : keys.Count + rules.Count == 0 && nextRule == 1 ? Empty
            : new AccessRegistry(
                Empty.keys.AddRange(keys.Select(static key => KeyValuePair.Create(key.Id, key))),
                Empty.rules.AddRange(rules.Select(static rule => KeyValuePair.Create(rule.Id, rule))),
                Empty.contents.Union(rules.Select(static rule => rule with { Id = 0 })),
                nextRule
            );
    }

    private static int CompareContents(AccessRule one, AccessRule other)
    {
        int order = string.CompareOrdinal(one.Name, other.Name);
        order = order != 0 ? order : string.CompareOrdinal(one.Subject.Name, other.Subject.Name);
        order = order != 0 ? order : string.CompareOrdinal(one.GrantedRole, other.GrantedRole);
        order = order != 0 ? order : string.CompareOrdinal(one.Host, other.Host);
        return order != 0 ? order : Flags(one).CompareTo(Flags(other));

        static (SubjectKind, bool, AccessActions, ResourceKind, bool, AclOperation) Flags(AccessRule rule) =>
            (rule.Subject.Kind, rule.IsDenied, rule.Actions, rule.Resource, rule.IsPrefix, rule.KafkaOperation);
    }

    private AccessRegistry With(AccessKey key) => new(keys.SetItem(key.Id, key), rules, contents, NextRule);

    private static Result<AccessRegistry> NoKey(string id) => Failed($"key {id} does not exist");

    private static Result<AccessRegistry> Failed(string reason) => new Error(ErrorCode.PreconditionFailed, reason);
}
