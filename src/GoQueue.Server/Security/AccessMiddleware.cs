using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Security;

/// <summary>
/// Authenticates each routed request and authorizes the endpoint's declared permissions against the route values. Names in the body are
/// authorized when the body is read. Completed administrative operations are written to the audit log.
/// </summary>
internal sealed class AccessMiddleware(
    Authorizer authorizer,
    CallerAuthentication authentication,
    CredentialCheck credentials,
    AuthenticationThrottle throttle,
    ConnectionShares connections,
    AccessMetrics metrics,
    AuditLog audit,
    ShareRejections rejections,
    BrokerPorts broker
)
{
    /// <summary>Returns null if the request may proceed. Codes: Unauthenticated, ShuttingDown, Overloaded, PermissionDenied.</summary>
    public ValueTask<Error?> CheckAsync(HttpContext http)
    {
        if (http.GetEndpoint() is { } endpoint && endpoint.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            if (credentials.CheckCertificate(Caller.CertificateExpiryOf(http)) is { } expired)
            {
                // The client can only present a renewed certificate on a new connection.
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
                CountFailure(http, expired);
                return new ValueTask<Error?>(expired);
            }

            if (authorizer.IsOn)
            {
                return IdentifyAsync(http, endpoint);
            }
        }

        AttachAuditTrail(http);
        return default;
    }

    /// <summary>Checks a request to the metrics listener, which has no endpoints. A starting node cannot verify credentials.</summary>
    public async ValueTask<Error?> CheckMetricsAsync(HttpContext http) =>
        (authorizer.IsOn && !broker.IsOpen ? new Error(ErrorCode.MetadataUnavailable, NodeState.Recovering) : await AuthenticateAsync(http))
        ?? CheckConnectionShare(http)
        ?? authorizer.Authorize(http, AccessActions.Describe, ResourceKind.Cluster);

    /// <summary>Writes the audit entry of a completed request.</summary>
    /// <param name="result">The outcome, as one word.</param>
    public ValueTask EndedAsync(HttpContext http, string result)
    {
        if (http.Features.Get<AuditTrail>() is not { } trail)
        {
            return ValueTask.CompletedTask;
        }

        if (http.Request.QueryString.HasValue && bool.TryParse(http.Request.Query["dryRun"], out bool isDryRun))
        {
            AuditTrail.RecordDryRun(http, isDryRun);
        }

        if (!IsFrequent(http.GetEndpoint()))
        {
            if (trail.Request.Length == 0 && http.Request.QueryString.Value is { } query)
            {
                // Such as ?now=true, which makes a deletion permanent. Escapes would hide a credential from the masking.
                trail.SetRequest(Uri.UnescapeDataString(query));
            }

            return audit.RecordAsync(http.Caller(), OperationOf(http), trail, result);
        }

        audit.RecordAggregated(http.Caller(), OperationOf(http), string.Join(", ", trail.Resources), result);
        return ValueTask.CompletedTask;
    }

    private async ValueTask<Error?> IdentifyAsync(HttpContext http, Endpoint endpoint) =>
        await AuthenticateAsync(http)
        ?? CheckConnectionShare(http)
        ?? (NeedsAttribute.OnlyDescribesCluster(endpoint) ? null : credentials.CheckFreshness(http.Caller()))
        ?? (IsAudited(http.Request.Method, endpoint) ? await ConfirmAsync(http, http.RequestAborted) : null)
        ?? Authorize(http, endpoint);

    /// <summary>
    /// Brings the metadata up to date before an administrative request, and checks the credential again. An isolated node would otherwise
    /// accept a revoked key, and apply its request when the quorum is reachable again. Codes: MetadataUnavailable, Unauthenticated.
    /// </summary>
    public async ValueTask<Error?> ConfirmAsync(HttpContext http, CancellationToken cancellationToken)
    {
        if (!authorizer.IsOn || !broker.IsOpen)
        {
            return null;
        }

        Error? rejection = await broker.Api.Offsets.CatchUpAsync(cancellationToken) ?? credentials.CheckLocally(http.Caller());
        if (rejection is { Code: ErrorCode.Unauthenticated } ended)
        {
            CountFailure(http, ended);
        }

        return rejection;
    }

    /// <summary>Authenticates the caller. Returns null on success. Codes: Unauthenticated, MetadataUnavailable.</summary>
    public async ValueTask<Error?> AuthenticateAsync(HttpContext http)
    {
        if (await authentication.EstablishAsync(http) is not { } rejection)
        {
            return null;
        }

        if (rejection.Code == ErrorCode.Unauthenticated) // an unreachable issuer is not the client's failure
        {
            await FailedAsync(http, rejection);
        }

        return rejection;
    }

    /// <summary>Runs before each request on any listener, so that no path or error lets a connection escape all shares.</summary>
    public void CountAnonymousConnection(HttpContext http)
    {
        if (authorizer.IsOn && http.Features.Get<ClientConnection>() is { } connection)
        {
            connections.AdmitAnonymous(connection);
        }
    }

    /// <summary>Counts an authenticated connection toward its tenant's share. A rejected one closes after the HTTP response.</summary>
    public Error? CheckConnectionShare(HttpContext http)
    {
        if (
            http.Features.Get<Caller>() is not { User.Length: > 0 } caller
            || http.Features.Get<ClientConnection>() is not { } connection
            || connections.Admit(connection, caller.Tenant) is not { } exceeded
        )
        {
            return null;
        }

        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return exceeded;
    }

    /// <summary>Returns how long the caller's next audited request must wait. Cluster admins never wait.</summary>
    public TimeSpan AuditDebtOf(HttpContext http)
    {
        Caller caller = http.Caller();
        TimeSpan debt = audit.Budget.DebtOf(caller);
        if (debt == TimeSpan.Zero || !authorizer.IsOn || authorizer.Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant))
        {
            return TimeSpan.Zero;
        }

        rejections.Record(Shortage.TenantAuditLog, caller.Tenant);
        return debt;
    }

    /// <summary>Counts and audits a failed authentication, and throttles clients that fail repeatedly.</summary>
    public ValueTask FailedAsync(HttpContext http, Error rejection)
    {
        CountFailure(http, rejection);
        return throttle.WaitAsync(Caller.AddressOf(http), http.RequestAborted);
    }

    /// <summary>Records a rejected credential in the metrics and the audit log.</summary>
    public void CountFailure(HttpContext http, Error rejection)
    {
        metrics.Failed();
        Caller caller = Caller.Anonymous(http);
        audit.RecordAggregated(caller, "authenticate", caller.Address?.ToString() ?? string.Empty, rejection.Detail);
    }

    private Error? Authorize(HttpContext http, Endpoint endpoint)
    {
        IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
        if (
            needs.Count == 0
            && endpoint.Metadata.GetMetadata<NeedsNoRightAttribute>() is null
            && authorizer.RequireAdmin(http) is { } admins
        )
        {
            return admins;
        }

        http.Caller().Names.QualifyRequest(http.Request);
        AttachAuditTrail(http);
        if (http.Features.Get<AuditTrail>() is not null && !IsFrequent(endpoint) && AuditDebtOf(http) > TimeSpan.Zero)
        {
            return new Error(ErrorCode.Overloaded, "too many administrative requests for the audit log; send fewer, or retry later");
        }

        foreach (NeedsAttribute need in needs)
        {
            string? name = need.Resource == ResourceKind.Cluster ? string.Empty : (string?)http.Request.RouteValues[need.Names];
            if (name is not null && authorizer.Authorize(http, need.Action, need.Resource, name) is { } rejection)
            {
                return rejection;
            }
        }

        return null;
    }

    /// <summary>Attaches an audit trail to an administrative request. Authorization checks then add their resources to it.</summary>
    private void AttachAuditTrail(HttpContext http)
    {
        if (audit.IsOn && http.GetEndpoint() is { } endpoint && IsAudited(http.Request.Method, endpoint))
        {
            AuditTrail trail = new();
            IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
            bool isFrequent = IsFrequent(endpoint);
            foreach (
                (string name, object? value) in http.Request.RouteValues.Where(value =>
                    needs.Any(need => need.Names == value.Key) ? !authorizer.IsOn : !isFrequent
                )
            )
            {
                trail.Add($"{name} {value}"); // such as a key or node, which no authorization check records
            }

            http.Features.Set(trail);
        }
    }

    private static bool IsFrequent(Endpoint? endpoint) => endpoint?.Metadata.GetMetadata<AuditedAttribute>()?.IsFrequent == true;

    internal static bool IsAudited(string method, Endpoint endpoint) =>
        !HttpMethods.IsGet(method)
        && !HttpMethods.IsHead(method)
        && (
            endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is not null
            || endpoint.Metadata.GetMetadata<AuditedAttribute>() is not null
            || endpoint
                .Metadata.GetOrderedMetadata<NeedsAttribute>()
                .Any(static need => (need.Action & (AccessActions.Create | AccessActions.Alter | AccessActions.Delete)) != 0)
        );

    private static string OperationOf(HttpContext http) =>
        http.GetEndpoint() is RouteEndpoint endpoint
            ? endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is { } grpc
                ? grpc.Method.FullName
                : $"{http.Request.Method} {endpoint.RoutePattern.RawText}"
            : http.Request.Method;
}
