using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Security;

/// <summary>An ACL in Kafka's representation, with one operation.</summary>
internal readonly record struct AclBinding(
    byte Kind,
    string Name,
    byte Pattern,
    string Principal,
    string Host,
    byte Operation,
    byte Permission
)
{
    public const byte Literal = 3;
    public const byte Prefixed = 4;
    public const byte Deny = 2;
    public const byte Allow = 3;
    public const string Wildcard = "*";

    private const string UserPrefix = "User:";
    private const string ClusterName = "kafka-cluster";

    /// <summary>Kafka's code for the first entry of <see cref="Kinds"/>.</summary>
    private const int FirstKind = 2;

    private static readonly ResourceKind[] Kinds = [ResourceKind.Topic, ResourceKind.Group, ResourceKind.Cluster, ResourceKind.Transaction];

    /// <summary>Returns one binding for each operation of the ACL, or none if Kafka has no such principal or resource.</summary>
    public static AclBinding[] Of(AccessRule rule)
    {
        int kind = Array.IndexOf(Kinds, rule.Resource);
        if (kind < 0 || rule.Subject.Kind == SubjectKind.Role || rule.Subject.Name == Wildcard)
        {
            return [];
        }

        AclBinding binding = new(
            (byte)(FirstKind + kind),
            rule.Resource == ResourceKind.Cluster ? ClusterName : OrWildcard(rule.Name),
            rule.IsPrefix && rule.Name.Length > 0 ? Prefixed : Literal,
            UserPrefix + OrWildcard(rule.Subject.Name),
            OrWildcard(rule.Host),
            (byte)(rule.IsKafka ? rule.KafkaOperation : rule.Actions.ToOperation()),
            rule.IsDenied ? Deny : Allow
        );
        return binding.Operation != (byte)AclOperation.None
            ? [binding]
            :
            [
                .. Enum.GetValues<AccessActions>()
                    .Where(action => action != AccessActions.None && rule.Actions.HasFlag(action))
                    .Select(action => binding with { Operation = (byte)action.ToOperation() }),
            ];

        static string OrWildcard(string name) => name.Length == 0 ? Wildcard : name;
    }

    /// <summary>Errors: InvalidArgument.</summary>
    public Result<AccessRule> ToRule()
    {
        ResourceKind kind = Kinds.ElementAtOrDefault(Kind - FirstKind);
        AclOperation operation = (AclOperation)Operation;
        bool isWildcard = Pattern == Literal && (Name == Wildcard || (kind == ResourceKind.Cluster && Name == ClusterName));
        string? fault =
            kind == ResourceKind.Any ? "the resource type must be TOPIC, GROUP, CLUSTER or TRANSACTIONAL_ID"
            : Pattern is not (Literal or Prefixed) ? "the pattern type must be LITERAL or PREFIXED"
            : Permission is not (Allow or Deny) ? "the permission type must be ALLOW or DENY"
            : operation.ToAction() == AccessActions.None ? $"the operation {Operation} is not valid in an ACL"
            : Name.Length == 0 || Host.Length == 0 ? "the resource name and the host must not be empty"
            : kind == ResourceKind.Cluster && (Name != ClusterName || Pattern != Literal)
                ? $"the cluster has the literal name {ClusterName}"
            : !Principal.StartsWith(UserPrefix, StringComparison.Ordinal) ? "the principal must have the form User:NAME"
            : null;
        if (fault is not null)
        {
            return new Error(ErrorCode.InvalidArgument, fault);
        }

        string user = Principal[UserPrefix.Length..];
        AccessRule rule = new()
        {
            Subject = user == Wildcard ? AccessSubject.Everyone : AccessSubject.User(user),
            IsDenied = Permission == Deny,
            Actions = operation.ToAction(),
            KafkaOperation = operation,
            Resource = kind,
            Name = isWildcard ? string.Empty : Name,
            IsPrefix = isWildcard || Pattern == Prefixed,
            Host = Host == Wildcard ? string.Empty : Host,
        };
        return (rule.Validate() ?? AclHost.Validate(rule)) is { } invalid ? invalid : rule;
    }
}
