using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Security;

/// <summary>
/// Makes all authorization decisions, using the ACLs from the metadata log. A decision depends on a resource's name, never on its
/// existence, so neither responses nor timing reveal names. Hot paths may cache a decision while <see cref="Policy"/> is the same object.
/// </summary>
internal sealed class AccessGate(
    AccessOptions options, CredentialCheck credentials, IMetadataView metadata, AccessMetrics metrics, AuditLog audit)
{
    private volatile Compiled compiled = new(AccessRegistry.Empty, TenantRegistry.Empty);

    /// <summary>Whether access control is enabled. If false, everything is allowed.</summary>
    public bool IsOn { get; } = options.IsOn;

    /// <summary>The current ACLs. The instance also changes when keys or tenants change.</summary>
    public AccessPolicy Policy
    {
        get
        {
            MetadataImage now = metadata.Image;
            Compiled last = compiled;
            if (!ReferenceEquals(last.Access, now.Access) || !ReferenceEquals(last.Tenants, now.Tenants))
            {
                compiled = last = new Compiled(now.Access, now.Tenants);
            }

            return last.Policy;
        }
    }

    public AccessDecision Decide(Caller caller, AccessActions action, ResourceKind kind, string name) =>
        IsOn ? Policy.Decide(caller.User, caller.Roles, caller.Tenant, action, kind, name) : new AccessDecision(IsAllowed: true, null);

    /// <summary>Returns whether listings may show the resource to the caller.</summary>
    public bool Shows(HttpContext http, ResourceKind kind, string name) => !IsOn || Decide(http.Caller(), AccessActions.Describe, kind, name).IsAllowed;

    /// <summary>Authorizes an action. Returns null if it is allowed. Code: PermissionDenied.</summary>
    public Error? Refuse(HttpContext http, AccessActions action, ResourceKind kind, string name = "")
    {
        AuditTrail? act = http.Features.Get<AuditTrail>();
        act?.Add(kind, name);
        if (act is null && kind == ResourceKind.Group && action == AccessActions.Consume && audit.IsOn && DeadLetterTopic.IsOne(name))
        {
            audit.Counted(http.Caller(), "redrive", name, "ok"); // a redrive consumes as a group named after the dead-letter topic
        }

        if (!IsOn)
        {
            return null;
        }

        Caller caller = http.Caller();
        return Decide(caller, action, kind, name).IsAllowed ? null : Denied(caller, action, kind, name);
    }

    /// <inheritdoc cref="CredentialCheck.Refuse"/>
    public Error? RefuseCredential(Caller caller) => credentials.Refuse(caller);

    /// <summary>Checks the credential and one right again after a request has waited. Codes: Unauthenticated, PermissionDenied.</summary>
    public Error? RefuseAfterWait(HttpContext http, AccessActions action, ResourceKind kind, string name)
    {
        Caller caller = http.Caller();
        return credentials.Refuse(caller) ?? (Decide(caller, action, kind, name).IsAllowed ? null : Denied(caller, action, kind, name));
    }

    /// <summary>
    /// Checks the credential and the rights that the route needs again, after a request has waited for messages or for its own body.
    /// Codes: Unauthenticated, PermissionDenied.
    /// </summary>
    public Error? RefuseAfterWait(HttpContext http)
    {
        Error? refusal = credentials.Refuse(http.Caller());
        if (refusal is not null || !IsOn || http.GetEndpoint() is not { } endpoint)
        {
            return refusal;
        }

        IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
        for (int i = 0; i < needs.Count && refusal is null; i++)
        {
            NeedsAttribute need = needs[i];
            string? name = need.Resource == ResourceKind.Cluster ? string.Empty : (string?)http.Request.RouteValues[need.Names];
            refusal = name is null ? null : RefuseAfterWait(http, need.Action, need.Resource, name);
        }

        return endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is null ? refusal : RefuseAllButAdmins(http);
    }

    /// <summary>
    /// Authorizes a write that identifies its transaction only by producer ID. Returns null if the caller may use the transactional ID.
    /// Codes: PermissionDenied, MetadataUnavailable.
    /// </summary>
    public Error? RefuseTransaction(HttpContext http, ProducerId producer)
    {
        if (!IsOn)
        {
            return null;
        }

        MetadataImage image = metadata.Image;
        if (!image.Transactions.TryGet(producer, out TransactionImage? known))
        {
            // Producer IDs are never reused. An issued ID without a transaction will never get one, and the partition rejects it.
            return producer.Value < image.NextProducerId.Value ? null : new Error(ErrorCode.MetadataUnavailable, $"the transaction of producer {producer} is not yet known to this node; retry the request");
        }

        Caller caller = http.Caller();
        if (Decide(caller, AccessActions.Publish, ResourceKind.Transaction, known.Name).IsAllowed)
        {
            return null;
        }

        _ = Denied(caller, AccessActions.Publish, ResourceKind.Transaction, known.Name);
        // Do not reveal the transactional ID.
        return new Error(ErrorCode.PermissionDenied, $"{caller} may not write in the transaction of producer {producer}");
    }

    /// <summary>Requires the admin role. Used for admin endpoints and endpoints that declare no permission.</summary>
    public Error? RefuseAllButAdmins(HttpContext http)
    {
        Caller caller = http.Caller();
        if (Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant))
        {
            return null;
        }

        metrics.Denied("admin");
        audit.Counted(caller, "administrate", http.Request.Path.Value ?? string.Empty, "denied");
        return new Error(ErrorCode.PermissionDenied, $"{caller} does not have the {AccessRoles.Admin} role, which this operation requires");
    }

    /// <summary>Converts a caller's name for a resource to the internal name.</summary>
    public string Enter(HttpContext http, string name) => IsOn ? http.Caller().Names.Enter(name) : name;

    /// <summary>
    /// Converts the names in a request body to internal names and checks the endpoint's declared permissions on them. Returns null if
    /// allowed.
    /// </summary>
    public Error? RefuseBody(HttpContext http, object body)
    {
        if (IsOn)
        {
            http.Caller().Names.EnterAll(body);
            if (ForeignNames.ForClusterCall(http)?.Resolve(body) is { } foreign)
            {
                return foreign;
            }
        }

        if ((!IsOn && !audit.IsOn) || http.GetEndpoint() is not { } endpoint)
        {
            return null;
        }

        foreach (NeedsAttribute need in endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>())
        {
            if (need.Names.Length > 0 && !http.Request.RouteValues.ContainsKey(need.Names))
            {
                foreach (string name in NamesIn.Find(body, need.Names))
                {
                    if (Refuse(http, need.Action, need.Resource, name) is { } refusal)
                    {
                        return refusal;
                    }
                }
            }
        }

        return null;
    }

    private Error Denied(Caller caller, AccessActions action, ResourceKind kind, string name)
    {
        string act = AccessRule.NameOf(action);
        string on = AccessRule.NameOf(kind);
        metrics.Denied(on);
        audit.Counted(caller, act, name.Length == 0 ? on : $"{on} {name}", "denied");
        return new Error(ErrorCode.PermissionDenied, $"{caller} may not {act} {(kind == ResourceKind.Cluster ? "the cluster" : $"{on} '{name}', whether or not it exists")}");
    }

    private sealed class Compiled(AccessRegistry access, TenantRegistry tenants)
    {
        public AccessRegistry Access => access;

        public TenantRegistry Tenants => tenants;

        public AccessPolicy Policy { get; } = new(access.Rules, tenants);
    }
}
