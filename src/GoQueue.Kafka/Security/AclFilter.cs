using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Security;

/// <summary>Selects ACLs to describe or delete. A null text matches every value.</summary>
internal readonly record struct AclFilter(
    byte Kind,
    string? Name,
    byte Pattern,
    string? Principal,
    string? Host,
    byte Operation,
    byte Permission
)
{
    private const byte Any = 1;
    private const byte LastKind = 7;

    /// <summary>The pattern type that selects every ACL that applies to the name, including wildcards and prefixes.</summary>
    private const byte Applicable = 2;

    public AdminOutcome Validate() =>
        this
            is {
                Kind: >= Any and <= LastKind,
                Pattern: >= Any and <= AclBinding.Prefixed,
                Operation: >= Any and <= (byte)AclOperation.TwoPhaseCommit,
                Permission: >= Any and <= AclBinding.Allow
            }
            ? default
            : AdminOutcome.Invalid("the filter has an unknown resource type, pattern type, operation or permission type");

    public bool Matches(AclBinding acl) =>
        (Kind == Any || Kind == acl.Kind)
        && (Pattern is Any or Applicable || Pattern == acl.Pattern)
        && MatchesName(acl)
        && (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == Any || Operation == acl.Operation)
        && (Permission == Any || Permission == acl.Permission);

    private bool MatchesName(AclBinding acl) =>
        Name is null
        || Name == acl.Name
        || (
            Pattern == Applicable
            && (acl.Pattern == AclBinding.Prefixed ? Name.StartsWith(acl.Name, StringComparison.Ordinal) : acl.Name == AclBinding.Wildcard)
        );
}
