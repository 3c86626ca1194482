using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tenants;

/// <summary><c>goqueue.v1.Tenants</c> over gRPC.</summary>
internal sealed class TenantService(TenantAdmin admin) : V1.Tenants.TenantsBase
{
    [NeedsAdmin]
    public override Task<V1.TenantsCreateResponse> Create(V1.TenantsCreateRequest request, ServerCallContext context) => admin.CreateAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.TenantsListResponse> List(V1.TenantsListRequest request, ServerCallContext context) => Task.FromResult(admin.List());

    [NeedsAdmin]
    public override Task<V1.TenantsDeleteResponse> Delete(V1.TenantsDeleteRequest request, ServerCallContext context) => admin.DeleteAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.TenantsSetQuotaResponse> SetQuota(V1.TenantsSetQuotaRequest request, ServerCallContext context) => admin.SetQuotaAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.TenantsListQuotasResponse> ListQuotas(V1.TenantsListQuotasRequest request, ServerCallContext context) => Task.FromResult(admin.ListQuotas());
}
