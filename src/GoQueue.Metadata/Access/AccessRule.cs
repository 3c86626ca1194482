using GoQueue.Core;

namespace GoQueue.Metadata.Access;

/// <summary>
/// An ACL entry that allows or denies operations on resources, which need not exist. An entry with <see cref="GrantedRole"/> only assigns a
/// role to a user.
/// </summary>
public sealed record AccessRule
{
    /// <summary>The cluster-wide id, assigned in sequence when the ACL is added. 0 for built-in ACLs.</summary>
    public long Id { get; init; }

    public required AccessSubject Subject { get; init; }

    public bool IsDenied { get; init; }

    public AccessActions Actions { get; init; }

    public ResourceKind Resource { get; init; }

    /// <summary>The case-sensitive resource name or prefix. An empty name with <see cref="IsPrefix"/> matches all resources.</summary>
    public string Name { get; init; } = string.Empty;

    public bool IsPrefix { get; init; }

    /// <summary>The role to assign; null for an ordinary ACL.</summary>
    public string? GrantedRole { get; init; }

    /// <summary>The operation of an ACL that follows Kafka's rules; None for a native ACL. Needs format level 2.</summary>
    public AclOperation KafkaOperation { get; init; }

    /// <summary>The client IP address that a Kafka ACL applies to; empty for all hosts.</summary>
    public string Host { get; init; } = string.Empty;

    public bool IsKafka => KafkaOperation != AclOperation.None;

    public Error? Validate()
    {
        string? fault = this switch
        {
            { Subject.IsValid: false } => AccessSubject.CheckName(Subject.Name) ?? "an ACL for everyone must not have a name",
            { IsKafka: true }
                when Actions != KafkaOperation.ToAction()
                    || GrantedRole is not null
                    || Subject.Kind == SubjectKind.Role
                    || Resource is ResourceKind.Any or ResourceKind.Schema =>
                "a Kafka ACL applies one operation to a user or to all users, on topics, groups, transactional ids or the cluster",
            { Host.Length: > 0 } when !IsKafka || AccessSubject.CheckName(Host) is not null =>
                $"a host requires a Kafka operation, and can have up to {AccessSubject.MaxLength} printable characters",
            { GrantedRole: { } role } => AccessSubject.CheckName(role)
                ?? (
                    Subject.Kind == SubjectKind.User
                    && !IsDenied
                    && Actions == AccessActions.None
                    && Resource == ResourceKind.Any
                    && Name.Length == 0
                    && !IsPrefix
                        ? null
                        : "a role must be assigned to a user, without a resource"
                ),
            _ when Actions == AccessActions.None || (Actions & ~AccessActions.All) != 0 =>
                "an ACL must specify the operations to allow or deny: describe, publish, consume, create, alter, delete or all",
            _ when !Enum.IsDefined(Resource) => $"unknown resource type {(int)Resource}",
            _ when Resource is ResourceKind.Any or ResourceKind.Cluster && (Name.Length > 0 || !IsPrefix) =>
                "an ACL for the cluster or for all resources must not have a resource name",
            _ when Name.Length > AccessSubject.MaxLength || (Name.Length == 0 && !IsPrefix) =>
                $"the resource name must have 1 to {AccessSubject.MaxLength} characters, not {Name.Length}",
            _ when Name.AsSpan().IndexOfAnyExceptInRange(' ', '~') >= 0 => "the resource name must consist of printable ASCII characters",
            _ => null,
        };
        return fault is null ? null : new Error(ErrorCode.InvalidArgument, fault);
    }

    /// <summary>Formats the ACL for the CLI and for logs.</summary>
    public override string ToString()
    {
        if (GrantedRole is { } role)
        {
            return $"{Subject} has role {role}";
        }

        string what = Resource switch
        {
            ResourceKind.Any => "everything",
            ResourceKind.Cluster => "the cluster",
            _ => $"{NameOf(Resource)} {Name}{(IsPrefix ? "*" : string.Empty)}",
        };
        string operation =
            IsKafka ? KafkaOperation.ToString()
            : Actions == AccessActions.All ? "perform any action on"
            : NameOf(Actions);
        return $"{Subject} {(IsDenied ? "must not" : "may")} {operation} {what}{(Host.Length > 0 ? " from " : null)}{Host}";
    }

    public static string NameOf(AccessActions actions) =>
        actions == AccessActions.All ? "all" : actions.ToString().ToLowerInvariant().Replace(" ", string.Empty, StringComparison.Ordinal);

    public static string NameOf(ResourceKind kind) => kind.ToString().ToLowerInvariant();
}
