using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security;

/// <summary>
/// Declares a permission that a REST route or gRPC method requires. If there are several, all are required. An endpoint without a
/// declaration is admin-only, and a test reports it. Public endpoints use
/// <see cref="Microsoft.AspNetCore.Authorization.AllowAnonymousAttribute"/>.
/// </summary>
/// <param name="resource">The resource type.</param>
/// <param name="names">
/// The source of the resource names: a route value, or else a body property path with zero or more values, such as <c>offsets.topic</c>.
/// Null uses the type's default (<c>topic</c>, <c>group</c>, <c>transactionalId</c>, <c>subject</c>). <see cref="Handler"/> means that the
/// endpoint calls <see cref="Authorizer"/> itself, as hand-written parsers do.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class NeedsAttribute(AccessActions action, ResourceKind resource, string? names = null) : Attribute
{
    public const string Handler = "";

    public AccessActions Action => action;

    public ResourceKind Resource => resource;

    public string Names =>
        names
        ?? resource switch
        {
            ResourceKind.Topic => "topic",
            ResourceKind.Group => "group",
            ResourceKind.Transaction => "transactionalId",
            ResourceKind.Schema => "subject",
            _ => Handler,
        };

    /// <summary>Operators need these endpoints to diagnose a node that has lost the quorum.</summary>
    public static bool OnlyDescribesCluster(Endpoint? endpoint) =>
        endpoint?.Metadata.GetOrderedMetadata<NeedsAttribute>() is [{ Action: AccessActions.Describe, Resource: ResourceKind.Cluster }];
}

/// <summary>Requires the admin role.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NeedsAdminAttribute : Attribute;

/// <summary>Allows any authenticated caller. The endpoint must filter its response with <see cref="Authorizer.IsVisible"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NeedsNoRightAttribute : Attribute;

/// <summary>Audits an endpoint even though it requires no administrative permission.</summary>
/// <param name="isFrequent">The endpoint may be called many times per second, so identical entries are merged.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AuditedAttribute(bool isFrequent = false) : Attribute
{
    public bool IsFrequent => isFrequent;
}
