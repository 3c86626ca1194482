using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tenants;

/// <summary>OpenAPI descriptions of <c>/v1/tenants</c>.</summary>
internal static class TenantDocs
{
    private const string Tag = "Tenants";
    private const string Tenant =
        """{"name":"acme","createdMs":1767225600000,"topicCount":2,"partitionCount":6,"groupCount":1,"keyCount":1,"openTransactionCount":0}""";

    public static readonly EndpointDoc Create = new(
        "Create a tenant",
        "API keys for the tenant are created with its name. The tenant's resources are in its own namespace; admins see "
            + "them as tenant/name.",
        Tag,
        [new(201, typeof(V1.Tenant), Tenant), Fails(400), Fails(403), Fails(412)]
    )
    {
        Body = new Takes(typeof(V1.TenantsCreateRequest), """{"name":"acme"}"""),
    };

    public static readonly EndpointDoc List = new(
        "List tenants",
        "Returns the tenants with their resource usage, the default tenant first.",
        Tag,
        [new(200, typeof(V1.TenantsListResponse), $$"""{"tenants":[{{Tenant}}]}"""), Fails(403)]
    );

    public static readonly EndpointDoc Delete = new(
        "Delete a tenant",
        "Fails while the tenant still has resources.",
        Tag,
        [new(204, null), Fails(403), Fails(404), Fails(412)]
    );

    private const string Limits =
        """{"tenant":"acme","user":null,"client":null,"publishBytesPerSecond":1048576,"maxTopics":100,"maxPartitions":0,"readBytesPerSecond":0,"requestsPerSecond":0,"maxConnections":0,"maxStoredBytes":0,"maxOpenTransactions":0,"maxDelayedMessages":0,"used":{"publishedBytesPerSecond":52000,"topics":7}}""";

    public static readonly EndpointDoc SetQuota = new(
        "Set a quota for a tenant, a user or a client",
        "Quotas apply to the whole cluster. 0 means no limit. Omitted limits are unchanged.",
        Tag,
        [new(200, typeof(V1.Quota), Limits), Fails(400), Fails(403), Fails(404)]
    )
    {
        Body = new Takes(typeof(V1.Quota), """{"tenant":"acme","publishBytesPerSecond":1048576,"maxTopics":100}"""),
    };

    public static readonly EndpointDoc ListQuotas = new(
        "List quotas",
        "Returns the quotas of tenants, users and clients, with their current usage.",
        Tag,
        [new(200, typeof(V1.TenantsListQuotasResponse), $$"""{"quotas":[{{Limits}}]}"""), Fails(403)]
    );
}
