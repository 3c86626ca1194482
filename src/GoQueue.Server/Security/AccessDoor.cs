using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Security;

/// <summary>
/// Authenticates each routed request and authorizes the endpoint's declared permissions against the route values. Names in the body are
/// authorized when the body is read. Completed administrative operations are written to the audit log.
/// </summary>
internal sealed class AccessDoor(
    AccessGate gate, CallerAuthentication authentication, CredentialCheck credentials, FailureBrake brake,
    AccessMetrics metrics, AuditLog audit)
{
    /// <summary>Returns null if the request may proceed. Codes: Unauthenticated, PermissionDenied.</summary>
    public ValueTask<Error?> RefuseAsync(HttpContext http)
    {
        if (http.GetEndpoint() is { } endpoint && endpoint.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            if (credentials.RefuseCertificate(Caller.CertificateExpiryOf(http)) is { } expired)
            {
                // The client can only present a renewed certificate on a new connection.
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
                CountFailure(http, expired);
                return new ValueTask<Error?>(expired);
            }

            if (gate.IsOn)
            {
                return IdentifyAsync(http, endpoint);
            }
        }

        Note(http);
        return default;
    }

    /// <summary>Checks a request to the metrics listener, which has no endpoints.</summary>
    public async ValueTask<Error?> RefuseMetricsAsync(HttpContext http) =>
        await AuthenticateAsync(http) ?? gate.Refuse(http, AccessActions.Describe, ResourceKind.Cluster);

    /// <summary>Writes the audit entry of a completed request.</summary>
    /// <param name="result">The outcome, as one word.</param>
    public ValueTask EndedAsync(HttpContext http, string result)
    {
        if (http.Features.Get<AuditTrail>() is not { } trail)
        {
            return ValueTask.CompletedTask;
        }

        if (!IsFrequent(http.GetEndpoint()))
        {
            return audit.ActedAsync(http.Caller(), ActOf(http), trail, result);
        }

        audit.Counted(http.Caller(), ActOf(http), string.Join(", ", trail.On), result);
        return ValueTask.CompletedTask;
    }

    private async ValueTask<Error?> IdentifyAsync(HttpContext http, Endpoint endpoint) => await AuthenticateAsync(http) ?? Refuse(http, endpoint);

    /// <summary>Authenticates the caller. Returns null on success. Codes: Unauthenticated, MetadataUnavailable.</summary>
    public async ValueTask<Error?> AuthenticateAsync(HttpContext http)
    {
        if (await authentication.EstablishAsync(http) is not { } refusal)
        {
            return null;
        }

        if (refusal.Code == ErrorCode.Unauthenticated) // an unreachable issuer is not the client's failure
        {
            await FailedAsync(http, refusal);
        }

        return refusal;
    }

    /// <summary>Counts and audits a failed authentication, and throttles clients that fail repeatedly.</summary>
    public ValueTask FailedAsync(HttpContext http, Error refusal)
    {
        CountFailure(http, refusal);
        return brake.WaitAsync(Caller.AddressOf(http), http.RequestAborted);
    }

    /// <summary>Records a rejected credential in the metrics and the audit log.</summary>
    public void CountFailure(HttpContext http, Error refusal)
    {
        metrics.Failed();
        Caller caller = Caller.Anonymous(http);
        audit.Counted(caller, "authenticate", caller.Address?.ToString() ?? string.Empty, refusal.Detail);
    }

    private Error? Refuse(HttpContext http, Endpoint endpoint)
    {
        IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
        if (needs.Count == 0 && endpoint.Metadata.GetMetadata<NeedsNoRightAttribute>() is null && gate.RefuseAllButAdmins(http) is { } admins)
        {
            return admins;
        }

        http.Caller().Names.EnterRequest(http.Request);
        Note(http);
        foreach (NeedsAttribute need in needs)
        {
            string? name = need.Resource == ResourceKind.Cluster ? string.Empty : (string?)http.Request.RouteValues[need.Names];
            if (name is not null && gate.Refuse(http, need.Action, need.Resource, name) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    /// <summary>Attaches an audit trail to an administrative request. Authorization checks then add their resources to it.</summary>
    private void Note(HttpContext http)
    {
        if (audit.IsOn && http.GetEndpoint() is { } endpoint && IsAudited(http.Request.Method, endpoint))
        {
            AuditTrail trail = new();
            IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
            bool isFrequent = IsFrequent(endpoint);
            foreach ((string name, object? value) in http.Request.RouteValues.Where(value => needs.Any(need => need.Names == value.Key) ? !gate.IsOn : !isFrequent))
            {
                trail.Add($"{name} {value}"); // such as a key or node, which no authorization check records
            }

            http.Features.Set(trail);
        }
    }

    private static bool IsFrequent(Endpoint? endpoint) => endpoint?.Metadata.GetMetadata<AuditedAttribute>()?.IsFrequent == true;

    internal static bool IsAudited(string method, Endpoint endpoint) =>
        !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method)
        && (endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is not null || endpoint.Metadata.GetMetadata<AuditedAttribute>() is not null
            || endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>().Any(static need => (need.Action & (AccessActions.Create | AccessActions.Alter | AccessActions.Delete)) != 0));

    private static string ActOf(HttpContext http) => http.GetEndpoint() is RouteEndpoint endpoint
        ? endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is { } grpc ? grpc.Method.FullName : $"{http.Request.Method} {endpoint.RoutePattern.RawText}"
        : http.Request.Method;
}
