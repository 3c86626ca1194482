using static GoQueue.Metadata.Access.AccessActions;

namespace GoQueue.Metadata.Access;

/// <summary>The built-in roles. Other role names are allowed; ACLs define their permissions.</summary>
public static class AccessRoles
{
    /// <summary>Full access, including keys and ACLs. Deny ACLs do not apply to admins.</summary>
    public const string Admin = "admin";

    /// <summary>Operates the cluster, but cannot read messages.</summary>
    public const string Operator = "operator";

    public const string Producer = "producer";
    public const string Consumer = "consumer";

    /// <summary>Views resources, but cannot read messages.</summary>
    public const string Viewer = "viewer";

    public static readonly IReadOnlyList<string> All = [Admin, Operator, Producer, Consumer, Viewer];

    /// <summary>The ACLs that define the built-in roles other than admin.</summary>
    internal static readonly AccessRule[] Rules =
    [
        Of(Operator, Describe | Alter, ResourceKind.Cluster),
        Of(Operator, Describe | Create | Alter | Delete, ResourceKind.Topic),
        Of(Operator, Describe | Alter | Delete, ResourceKind.Group),
        Of(Operator, Describe | Alter, ResourceKind.Transaction),
        Of(Operator, Describe | Create | Alter | Delete, ResourceKind.Schema),
        Of(Producer, Publish, ResourceKind.Topic),
        Of(Producer, Publish, ResourceKind.Transaction),
        Of(Producer, Describe | Create, ResourceKind.Schema),
        Of(Consumer, Consume, ResourceKind.Topic),
        Of(Consumer, Consume, ResourceKind.Group),
        Of(Consumer, Describe, ResourceKind.Schema),
        Of(Viewer, Describe, ResourceKind.Any),
    ];

    internal static readonly AccessRule AdminRule = Of(Admin, AccessActions.All, ResourceKind.Any);

    private static AccessRule Of(string role, AccessActions actions, ResourceKind kind) =>
        new()
        {
            Subject = AccessSubject.Role(role),
            Actions = actions,
            Resource = kind,
            IsPrefix = true,
        };
}
