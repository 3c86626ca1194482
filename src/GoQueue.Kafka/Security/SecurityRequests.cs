using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Kafka.Security;

/// <summary>Dispatches the requests for ACLs, quotas and SCRAM credentials, and holds their common steps.</summary>
internal static class SecurityRequests
{
    public static ValueTask HandleAsync(
        KafkaRequest request,
        ResponseWriter to,
        IKafkaBroker broker,
        IKafkaClient client,
        TimeProvider time,
        CancellationToken cancellationToken
    ) =>
        request switch
        {
            DescribeAclsRequest describe => new AclApi(broker, client).DescribeAsync(describe, to, cancellationToken),
            CreateAclsRequest create => new AclApi(broker, client).CreateAsync(create, to, cancellationToken),
            DeleteAclsRequest delete => new AclApi(broker, client).DeleteAsync(delete, to, cancellationToken),
            DescribeClientQuotasRequest describe => new QuotaApi(broker, client).DescribeAsync(describe, to, cancellationToken),
            AlterClientQuotasRequest alter => new QuotaApi(broker, client).AlterAsync(alter, to, cancellationToken),
            DescribeUserScramCredentialsRequest describe => new ScramApi(broker, client).DescribeAsync(describe, to, cancellationToken),
            AlterUserScramCredentialsRequest alter => new ScramApi(broker, client).AlterAsync(
                alter,
                to,
                UnixMillis.From(time),
                cancellationToken
            ),
            _ => throw new InvariantViolationException($"request {request.GetType().Name} has no handler"),
        };

    /// <summary>Authorizes the request, and waits until this node's metadata is current.</summary>
    public static async ValueTask<AdminOutcome> BeginAsync(
        IKafkaBroker broker,
        IKafkaClient client,
        AclOperation operation,
        CancellationToken cancellationToken
    ) =>
        client.AuthorizeSecurityAdmin(operation) is null
            ? AdminOutcome.Of(await broker.Planner.CatchUpAsync(cancellationToken))
            : new(
                KafkaError.ClusterAuthorizationFailed,
                $"this request needs the admin role, or a Kafka ACL for {operation} on the cluster"
            );

    /// <summary>Only cluster admins can manage an ACL that affects other tenants.</summary>
    public static bool MayManage(IKafkaBroker broker, IKafkaClient client, AccessRule rule) =>
        broker.Image.Tenants.Count == 0 || TenantUsers.TenantOf(rule, broker.Image.Tenants) == TenantName.Default || client.IsAdmin;

    /// <summary>
    /// Only cluster admins can manage a quota that affects other tenants. A default applies to their users and clients too.
    /// </summary>
    public static bool MayManage(IKafkaBroker broker, IKafkaClient client, QuotaEntity entity)
    {
        string[] names = [.. new[] { entity.User, entity.Client }.OfType<string>().Where(static name => name.Length > 0)];
        TenantRegistry tenants = broker.Image.Tenants;
        bool isOfDefaultTenant = tenants.Count == 0 || (names.Length > 0 && names.All(name => tenants.OwnerOf(name) == TenantName.Default));

        // The quota of a user with a prefix would apply in a tenant that is created later.
        return client.IsAdmin || (isOfDefaultTenant && TenantName.Of(entity.User ?? string.Empty) is null);
    }
}

/// <summary>The outcome of an admin request or of one of its entries. The default value is success.</summary>
internal readonly record struct AdminOutcome(KafkaError Error, string? Message)
{
    public static readonly AdminOutcome NeedsAdmin = new(KafkaError.ClusterAuthorizationFailed, "this change needs the admin role");

    public bool IsOk => Error == KafkaError.None;

    public static AdminOutcome Invalid(string message) => new(KafkaError.InvalidRequest, message);

    public static AdminOutcome Of(Error? error) =>
        error is { Code: not ErrorCode.None } failed ? new(failed.Code.ToAdminError(), failed.WithoutPaths().Detail) : default;
}
