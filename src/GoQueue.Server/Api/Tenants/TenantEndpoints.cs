using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tenants;

/// <summary><c>/v1/tenants</c>, for admins.</summary>
internal sealed class TenantEndpoints(RestContext rest, TenantAdmin admin)
{
    public async Task CreateAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.TenantsCreateRequest>(context) is { } request)
        {
            await JsonReply.AnswerAsync(context, await admin.CreateAsync(request, context.RequestAborted), static answer => answer.Tenant, StatusCodes.Status201Created);
        }
    }

    public Task ListAsync(HttpContext context) => JsonReply.AnswerAsync<V1.TenantsListResponse>(context, admin.List(), static answer => answer);

    public Task DeleteAsync(HttpContext context) => PlannedCall.AnswerAsync(context, new V1.TenantsDeleteRequest { Name = (string)context.Request.RouteValues["tenant"]! }, admin.DeleteAsync);

    public async Task SetQuotaAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.Quota>(context) is { } quota)
        {
            await PlannedCall.AnswerAsync(context, new V1.TenantsSetQuotaRequest { Quota = quota }, admin.SetQuotaAsync, static answer => answer.Quota);
        }
    }

    public Task ListQuotasAsync(HttpContext context) => JsonReply.AnswerAsync<V1.TenantsListQuotasResponse>(context, admin.ListQuotas(), static answer => answer);
}
