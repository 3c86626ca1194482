using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Manages tenants, which share a cluster and each have their own namespace. Requires the admin role. This class is thread-safe. Failures
/// throw <see cref="GoQueueException"/>. A cancelled token throws <see cref="OperationCanceledException"/>.
/// </summary>
public sealed class GoQueueTenantAdmin
{
    private const string Service = "/goqueue.v1.Tenants/";

    private readonly ClusterCaller caller;

    internal GoQueueTenantAdmin(ClusterCaller caller) => this.caller = caller;

    /// <summary>
    /// Creates a tenant. Create its API keys with <see cref="GoQueueAccessAdmin.CreateKeyAsync"/>. Error codes: InvalidArgument,
    /// PreconditionFailed if the name is in use.
    /// </summary>
    /// <param name="name">1 to 32 characters from <c>a-z 0-9 -</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Tenant> CreateAsync(string name, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "Create",
                    new TenantsCreateRequest { Name = name },
                    TenantsCreateResponse.Parser,
                    isRepeatable: false,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Tenant;

    /// <summary>Lists all tenants with their resource counts, the default tenant first.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<Tenant>> ListAsync(CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(Service + "List", new TenantsListRequest(), TenantsListResponse.Parser, isRepeatable: true, cancellationToken)
                .ConfigureAwait(false)
        ).Tenants;

    /// <summary>Deletes a tenant that has no resources left. Error codes: UnknownTenant, PreconditionFailed.</summary>
    /// <param name="name">The tenant name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        caller.CallAsync(
            Service + "Delete",
            new TenantsDeleteRequest { Name = name },
            TenantsDeleteResponse.Parser,
            isRepeatable: false,
            cancellationToken
        );

    /// <summary>
    /// Deletes a tenant that has no resources left. A dry run returns a plan and changes nothing. A request with a plan id applies exactly
    /// that plan. Error codes: UnknownTenant, PreconditionFailed.
    /// </summary>
    /// <param name="request">The tenant, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<TenantsDeleteResponse> DeleteAsync(TenantsDeleteRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "Delete", request, TenantsDeleteResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>
    /// Sets the cluster-wide quota of a tenant, a user or a client ID, and returns the resulting quota. Error codes: InvalidArgument,
    /// UnknownTenant.
    /// </summary>
    /// <param name="quota">
    /// Identifies exactly one tenant, user or client ID. Unset limits are left unchanged, and 0 removes a limit.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Quota> SetQuotaAsync(Quota quota, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "SetQuota",
                    new TenantsSetQuotaRequest { Quota = quota },
                    TenantsSetQuotaResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Quota;

    /// <summary>
    /// Sets a quota. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that plan. Also fails with
    /// PreconditionFailed if the same limits have changed since the plan.
    /// </summary>
    /// <param name="request">The limits, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<TenantsSetQuotaResponse> ChangeQuotaAsync(TenantsSetQuotaRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "SetQuota", request, TenantsSetQuotaResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Lists the quotas of all tenants, users and client IDs.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<Quota>> ListQuotasAsync(CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    Service + "ListQuotas",
                    new TenantsListQuotasRequest(),
                    TenantsListQuotasResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Quotas;
}
