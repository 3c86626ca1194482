using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tenants;

/// <summary>The calls that manage tenants and quotas.</summary>
internal sealed class TenantCalls(TenantAdmin admin) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<TenantAdmin>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.TenantsCreateRequest, V1.TenantsCreateResponse>(admin.CreateAsync)
            .NeedsAdmin()
            .Rest("POST /v1/tenants", TenantDocs.Create, status: 201)
            .FromBody()
            .Returns(static response => response.Tenant);

        calls.Unary<V1.TenantsListRequest, V1.TenantsListResponse>(_ => admin.List()).NeedsAdmin().Rest("GET /v1/tenants", TenantDocs.List);

        calls
            .Unary<V1.TenantsDeleteRequest, V1.TenantsDeleteResponse>(admin.DeleteAsync)
            .NeedsAdmin()
            .Rest("DELETE /v1/tenants/{tenant}", TenantDocs.Delete, status: 204)
            .FromRoute("tenant", static (request, value) => request.Name = value);

        calls
            .Unary<V1.TenantsSetQuotaRequest, V1.TenantsSetQuotaResponse>(admin.SetQuotaAsync)
            .NeedsAdmin()
            .Rest("PATCH /v1/quotas", TenantDocs.SetQuota)
            .FromBody<V1.Quota>(static quota => new V1.TenantsSetQuotaRequest { Quota = quota })
            .Returns(static response => response.Quota);

        calls
            .Unary<V1.TenantsListQuotasRequest, V1.TenantsListQuotasResponse>(_ => admin.ListQuotas())
            .NeedsAdmin()
            .Rest("GET /v1/quotas", TenantDocs.ListQuotas);
    }
}
