using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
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
internal sealed class Authorizer(
    AccessOptions options,
    CredentialCheck credentials,
    IMetadataView metadata,
    AccessMetrics metrics,
    AuditLog audit
)
{
    private volatile Compiled compiled = new(MetadataImage.Empty);

    /// <summary>Whether access control is enabled. If false, everything is allowed.</summary>
    public bool IsOn { get; } = options.IsOn;

    /// <summary>The current ACLs. The instance also changes when keys, tenants or the sources of dead-letter topics change.</summary>
    public AccessPolicy Policy
    {
        get
        {
            MetadataImage now = metadata.Image;
            Compiled last = compiled;
            if (!last.IsOf(now))
            {
                compiled = last = new Compiled(now);
            }

            return last.Policy;
        }
    }

    public AccessDecision Decide(Caller caller, AccessActions action, ResourceKind kind, string name) =>
        IsOn
            ? Policy.Decide(caller.User, caller.Roles, caller.Tenant, action, kind, name, new AccessContext(AclOperation.None, caller))
            : new AccessDecision(IsAllowed: true, null);

    /// <summary>Decides a Kafka request. Without authentication, only Kafka's deny ACLs apply, and the user is ANONYMOUS.</summary>
    public bool Allows(Caller caller, AccessActions action, ResourceKind kind, string name, AccessContext context)
    {
        context = context with { Host = caller, IsKafkaOnly = context.IsKafkaOnly || !IsOn };
        MetadataImage image = metadata.Image;
        return IsOn
            ? Policy.Decide(caller.User, caller.Roles, caller.Tenant, action, kind, name, context).IsAllowed
            : image.Access.RuleCount == 0
                || Policy.Decide(AccessSubject.AnonymousUser, [], image.Tenants.OwnerOf(name), action, kind, name, context).Rule
                    is not { IsDenied: true };
    }

    /// <summary>Authorizes a Kafka request; see <see cref="Allows"/>. Returns null if it is allowed. Code: PermissionDenied.</summary>
    public Error? Authorize(HttpContext http, AccessActions action, ResourceKind kind, string name, AccessContext context) =>
        Audit(http, action, kind, name, Allows(http.Caller(), action, kind, name, context));

    /// <summary>Decides on consuming with <see cref="AccessContext.SkipsDeniedTopics"/>; see <see cref="PatternAccess"/>.</summary>
    public bool MaySubscribe(Caller caller, string pattern)
    {
        AccessContext context = new(AclOperation.None, caller) { SkipsDeniedTopics = true };
        return !IsOn
            || Policy
                .Decide(caller.User, caller.Roles, caller.Tenant, AccessActions.Consume, ResourceKind.Topic, pattern, context)
                .IsAllowed;
    }

    /// <summary>Returns whether a deny ACL hides the resource, as opposed to the lack of an allow ACL.</summary>
    public bool IsHiddenByDenyRule(Caller caller, ResourceKind kind, string name) =>
        Decide(caller, AccessActions.Describe, kind, name).Rule is { IsDenied: true };

    /// <summary>Returns whether a deny ACL forbids the action on one of the topics, and records that denial.</summary>
    public bool RejectsByDenyRule(HttpContext http, AccessActions action, IEnumerable<string> topics) =>
        topics.FirstOrDefault(topic => Decide(http.Caller(), action, ResourceKind.Topic, topic).Rule is { IsDenied: true }) is { } denied
        && Authorize(http, action, ResourceKind.Topic, denied) is not null;

    /// <summary>
    /// Authorizes the effect of copying messages to another topic, as a redrive or a restore does: neither the caller nor the principal
    /// of a deny ACL may gain access to them. Returns null if it is allowed. Code: PermissionDenied.
    /// </summary>
    public Error? AuthorizeCopy(HttpContext http, string source, string target)
    {
        if (!IsOn || source == target)
        {
            return null;
        }

        if (
            Decide(http.Caller(), AccessActions.Consume, ResourceKind.Topic, target).IsAllowed
            && Authorize(http, AccessActions.Consume, ResourceKind.Topic, source) is { } denied
        )
        {
            return denied;
        }

        return CheckDenyRules(source, target);
    }

    /// <summary>Returns an error if a deny ACL of the source does not cover the target. Code: PermissionDenied.</summary>
    public Error? CheckDenyRules(string source, string target) =>
        IsOn && source != target && Policy.EscapesDenyRule(source, target)
            ? new Error(
                ErrorCode.PermissionDenied,
                $"a deny ACL protects the messages of {source}, but not the topic {target}; "
                    + $"an admin must first add the same ACL for {target}, which must be in the same tenant"
            )
            : null;

    /// <summary>
    /// Returns whether responses must omit a group's progress in a topic. The lag of a filtered group shows which keys and headers match,
    /// also to an author of the filter who was denied the topic later, or whose dead-letter topic has gained an unreadable source.
    /// </summary>
    public bool HidesLag(Caller caller, string group, string topic) =>
        IsOn
        && metadata.Image.TryGetGroup(group, out GroupImage? found)
        && found.Settings?.Filter is not null
        && Decide(caller, AccessActions.Consume, ResourceKind.Topic, topic) is { IsAllowed: false } decision
        && (decision.Rule is { IsDenied: true } || MaySubscribe(caller, topic));

    /// <summary>Returns PermissionDenied if <see cref="HidesLag"/> applies to one of the topics; otherwise null.</summary>
    public Error? AuthorizeLag(HttpContext http, string group, IEnumerable<string> topics) =>
        topics.FirstOrDefault(topic => HidesLag(http.Caller(), group, topic)) is { } hidden
        && Authorize(http, AccessActions.Consume, ResourceKind.Topic, hidden) is not null
            ? new Error(
                ErrorCode.PermissionDenied,
                $"{http.Caller()} may not see the progress of the filtered group '{group}' in a denied topic"
            )
            : null;

    /// <summary>Returns true for a cluster admin, and for any caller if access control is off.</summary>
    public bool IsClusterAdmin(Caller caller) => !IsOn || Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant);

    /// <summary>Returns whether listings may show the resource to the caller.</summary>
    public bool IsVisible(HttpContext http, ResourceKind kind, string name) =>
        !IsOn || Decide(http.Caller(), AccessActions.Describe, kind, name).IsAllowed;

    /// <summary>Returns whether the caller may see a subject that contains the schema.</summary>
    /// <param name="topic">A topic whose messages the caller may read. Only a deny ACL hides the subject of that topic.</param>
    public bool IsSchemaVisible(HttpContext http, int schema, string? topic = null) =>
        !IsOn
        || SchemaAccess
            .SubjectsOf(metadata.Image.Schemas, schema)
            .Any(subject =>
                topic is not null && subject == SchemaAccess.SubjectOf(topic)
                    ? !IsHiddenByDenyRule(http.Caller(), ResourceKind.Schema, subject)
                    : IsVisible(http, ResourceKind.Schema, subject)
            );

    /// <summary>Authorizes an action. Returns null if it is allowed. Code: PermissionDenied.</summary>
    public Error? Authorize(HttpContext http, AccessActions action, ResourceKind kind, string name = "") =>
        Audit(http, action, kind, name, !IsOn || Decide(http.Caller(), action, kind, name).IsAllowed);

    /// <summary>Records a decision, and returns the error of a denial.</summary>
    private Error? Audit(HttpContext http, AccessActions action, ResourceKind kind, string name, bool isAllowed)
    {
        AuditTrail? act = http.Features.Get<AuditTrail>();
        act?.Add(kind, name);
        if (!isAllowed)
        {
            return Denied(http.Caller(), action, kind, name);
        }

        if (
            act is null
            && kind == ResourceKind.Group
            && action == AccessActions.Consume
            && audit.IsOn
            && DeadLetterTopic.IsDeadLetterTopic(name)
        )
        {
            audit.RecordAggregated(http.Caller(), "redrive", name, "authorized"); // a redrive consumes as a group with the DLQ's name
        }

        return null;
    }

    /// <inheritdoc cref="Caller.CreatorIn"/>
    public Creator CreatorOf(HttpContext http) => http.Caller().CreatorIn(metadata.Image);

    /// <inheritdoc cref="CredentialCheck.Check"/>
    public Error? CheckCredential(Caller caller) => credentials.Check(caller);

    /// <summary>Checks the credential and one right again after a request has waited. Codes: Unauthenticated, PermissionDenied.</summary>
    public Error? Reauthorize(HttpContext http, AccessActions action, ResourceKind kind, string name)
    {
        Caller caller = http.Caller();
        return CheckCredential(http) ?? (Decide(caller, action, kind, name).IsAllowed ? null : Denied(caller, action, kind, name));
    }

    /// <summary>
    /// Checks the credential and the rights that the route needs again, after a request has waited for messages or for its own body.
    /// Codes: Unauthenticated, PermissionDenied.
    /// </summary>
    public Error? Reauthorize(HttpContext http)
    {
        Error? rejection = CheckCredential(http);
        if (rejection is not null || !IsOn || http.GetEndpoint() is not { } endpoint)
        {
            return rejection;
        }

        IReadOnlyList<NeedsAttribute> needs = endpoint.Metadata.GetOrderedMetadata<NeedsAttribute>();
        for (int i = 0; i < needs.Count && rejection is null; i++)
        {
            NeedsAttribute need = needs[i];
            string? name = need.Resource == ResourceKind.Cluster ? string.Empty : (string?)http.Request.RouteValues[need.Names];
            rejection = name is null ? null : Reauthorize(http, need.Action, need.Resource, name);
        }

        return endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is null ? rejection : RequireAdmin(http);
    }

    /// <summary>
    /// Authorizes a write that identifies its transaction only by producer ID. Returns null if the caller may use the transactional ID.
    /// Codes: PermissionDenied, MetadataUnavailable.
    /// </summary>
    public Error? AuthorizeTransaction(HttpContext http, ProducerId producer)
    {
        if (!IsOn)
        {
            return null;
        }

        MetadataImage image = metadata.Image;
        if (!image.Transactions.TryGet(producer, out TransactionImage? known))
        {
            // Producer IDs are never reused. An issued ID without a transaction will never get one, and the partition rejects it.
            return image.MayHaveIssued(producer)
                ? null
                : new Error(
                    ErrorCode.MetadataUnavailable,
                    $"the transaction of producer {producer} is not yet known to this node; retry the request"
                );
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

    /// <inheritdoc cref="ProducerAccess.Issue"/>
    public ProducerId IssueProducer(HttpContext http, ProducerId allocated) =>
        IsOn ? ProducerAccess.Issue(metadata.Image, http.Caller(), allocated) : allocated;

    /// <inheritdoc cref="ProducerAccess.Check"/>
    public Error? AuthorizeProducer(Caller caller, ProducerId producer)
    {
        Error? rejection = IsOn && !producer.IsNone ? ProducerAccess.Check(metadata.Image, caller, producer) : null;
        if (rejection is { Code: not ErrorCode.MetadataUnavailable })
        {
            metrics.Denied(caller, "producer");
            audit.RecordAggregated(caller, "publish", "producer id", "denied");
        }

        return rejection;
    }

    /// <summary>Requires the admin role. Used for admin endpoints and endpoints that declare no permission.</summary>
    public Error? RequireAdmin(HttpContext http)
    {
        Caller caller = http.Caller();
        if (Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant))
        {
            return null;
        }

        metrics.Denied(caller, "admin");
        audit.RecordAggregated(caller, "administrate", http.Request.Path.Value ?? string.Empty, "denied");
        return new Error(ErrorCode.PermissionDenied, $"{caller} does not have the {AccessRoles.Admin} role, which this operation requires");
    }

    /// <summary>Converts a caller's name for a resource to the internal name.</summary>
    public string ToInternal(HttpContext http, string name) => IsOn ? http.Caller().Names.ToInternal(name) : name;

    /// <summary>
    /// Converts the names in a request body to internal names and checks the endpoint's declared permissions on them. Returns null if
    /// allowed.
    /// </summary>
    public Error? AuthorizeBody(HttpContext http, object body)
    {
        if (IsOn)
        {
            http.Caller().Names.QualifyAll(body);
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
                foreach (string name in BodyResourceNames.Find(body, need.Names))
                {
                    bool isSubscription =
                        need is { Action: AccessActions.Consume, Resource: ResourceKind.Topic } && TopicPattern.IsPattern(name);
                    Error? denied = isSubscription
                        ? Audit(http, need.Action, need.Resource, name, MaySubscribe(http.Caller(), name))
                        : Authorize(http, need.Action, need.Resource, name);
                    if (denied is { } rejection)
                    {
                        return rejection;
                    }
                }
            }
        }

        return null;
    }

    private Error? CheckCredential(HttpContext http) =>
        credentials.CheckLocally(http.Caller())
        ?? (
            credentials.CheckFreshness(http.Caller()) is { } stale && !NeedsAttribute.OnlyDescribesCluster(http.GetEndpoint())
                ? stale
                : null
        );

    private Error Denied(Caller caller, AccessActions action, ResourceKind kind, string name)
    {
        string act = AccessRule.NameOf(action);
        string on = AccessRule.NameOf(kind);
        metrics.Denied(
            caller,
            on,
            kind == ResourceKind.Topic && metadata.Image.TryGetTopic(name, out _) ? name : string.Empty,
            kind == ResourceKind.Group && metadata.Image.TryGetGroup(name, out _) ? name : string.Empty
        );
        name = AuditTrail.ShortName(name);
        audit.RecordAggregated(caller, act, name.Length == 0 ? on : $"{on} {name}", "denied");
        string hint =
            kind == ResourceKind.Topic
            && action == AccessActions.Consume
            && DeadLetterTopic.IsDeadLetterTopic(name)
            && MaySubscribe(caller, name)
                ? "; reading it also needs the consume permission on its source topics"
                : string.Empty;
        return new Error(
            ErrorCode.PermissionDenied,
            $"{caller} may not {act} {(kind == ResourceKind.Cluster ? "the cluster" : $"{on} '{name}', whether or not it exists")}{hint}"
        );
    }

    private sealed class Compiled(MetadataImage image)
    {
        private readonly (AccessRegistry, TenantRegistry, DeadLetterSources, byte) inputs = InputsOf(image);

        public AccessPolicy Policy { get; } = AccessPolicy.Of(image);

        public bool IsOf(MetadataImage now) => inputs == InputsOf(now);

        private static (AccessRegistry, TenantRegistry, DeadLetterSources, byte) InputsOf(MetadataImage image) =>
            (image.Access, image.Tenants, image.DeadLetterSources, image.Level);
    }
}
