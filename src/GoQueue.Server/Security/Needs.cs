using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security;

/// <summary>
/// What a caller needs for a REST route or a gRPC method; several stand for all of them. An endpoint without any declaration is for admins only, and a test names it. A public one has
/// <see cref="Microsoft.AspNetCore.Authorization.AllowAnonymousAttribute"/>.
/// </summary>
/// <param name="resource">Of which kind.</param>
/// <param name="names">
/// Where they are: a value of the route, else a property of the JSON body or the message, which may be absent or many, such as <c>offsets.topic</c>. Null: as the kind is called
/// (<c>topic</c>, <c>group</c>, <c>transactionalId</c>, <c>subject</c>). <see cref="Handler"/>: the endpoint asks the <see cref="AccessGate"/> itself, as one does that parses by hand.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class NeedsAttribute(AccessActions action, ResourceKind resource, string? names = null) : Attribute
{
    public const string Handler = "";

    public AccessActions Action => action;

    public ResourceKind Resource => resource;

    public string Names => names ?? resource switch
    {
        ResourceKind.Topic => "topic",
        ResourceKind.Group => "group",
        ResourceKind.Transaction => "transactionalId",
        ResourceKind.Schema => "subject",
        _ => Handler,
    };
}

/// <summary>For the role admin only.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NeedsAdminAttribute : Attribute;

/// <summary>Any caller who is known may ask, and the answer has only what this caller may see: the endpoint leaves out the rest by <see cref="AccessGate.Shows"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NeedsNoRightAttribute : Attribute;

/// <summary>Stands in the audit log though it takes no right to administrate.</summary>
/// <param name="isFrequent">Programs may do it many times a second: what is alike becomes one line.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AuditedAttribute(bool isFrequent = false) : Attribute
{
    public bool IsFrequent => isFrequent;
}
