using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary>
/// Manages API keys and ACLs for both REST and gRPC, using protobuf messages. Codes: InvalidArgument, PreconditionFailed, and those of the
/// metadata log.
/// </summary>
internal sealed class AccessAdmin(
    BrokerPorts broker,
    PlanRunner plans,
    Authorizer authorizer,
    SignatureAuthentication signatures,
    TimeProvider time
)
{
    private const long DefaultOverlapMillis = 24 * 3600 * 1000L;
    private const long LongestMillis = 100L * 365 * 24 * 3600 * 1000;

    private static readonly Error NoAwsSecret = new(
        ErrorCode.InvalidArgument,
        "an AWS secret requires the server option sqs.secret-file, and a key without a certificate"
    );

    public async ValueTask<Result<V1.CreateKeyResponse>> CreateKeyAsync(V1.CreateKeyRequest request, CancellationToken cancellationToken)
    {
        if (request.HasLifetimeMs && request.LifetimeMs is < 1000 or > LongestMillis)
        {
            return new Error(ErrorCode.InvalidArgument, $"the key lifetime must be 1 s to 100 years, but is {request.LifetimeMs} ms");
        }

        if (request is { HasCertificate: true, Certificate: "" })
        {
            return new Error(ErrorCode.InvalidArgument, "the certificate's common name must not be empty");
        }

        string owner = broker.Image.Tenants.OwnerOf(request.User);
        if (owner != TenantName.Default && (!request.HasTenant || request.Tenant == TenantName.Default))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the user name '{request.User}' is reserved for tenant {owner}; omit the prefix and specify the tenant (--tenant {owner})"
            );
        }

        // A SCRAM login names no tenant, so the password of a namesake would lock the new key out.
        if (
            request is { HasTenant: true, Tenant: not TenantName.Default, HasCertificate: false }
            && broker.Image.Access.Keys.FirstOrDefault(one => one.Password is not null && one.User == request.User) is { } password
        )
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"the user '{request.User}' of the default tenant has a SCRAM password, which would block the SCRAM logins of this key; "
                    + $"choose another user name, or revoke the password (goqueue key revoke {password.Id})"
            );
        }

        UnixMillis now = UnixMillis.From(time);
        ApiKey key = ApiKey.Generate();
        AccessKey stored = key.ToStored(
            request.User,
            request.Roles,
            request.HasTenant ? request.Tenant : TenantName.Default,
            now,
            request.HasLifetimeMs ? new UnixMillis(now.Value + request.LifetimeMs) : UnixMillis.None
        ) with
        {
            Certificate = request.Certificate,
        };
        V1.CreateKeyResponse response = new()
        {
            Key = AccessMapping.ToWire(stored),
            Secret = request.HasCertificate ? string.Empty : key.Reveal(),
        };
        if (request.Aws)
        {
            if (signatures.SecretOf(stored) is not { } secret)
            {
                return NoAwsSecret;
            }

            response.AwsSecret = secret;
        }

        return (await ChangeAsync(false, cancellationToken, new AccessChange.AddKey(stored))).TryGet(out _, out Error error)
            ? response
            : error;
    }

    public V1.ListKeysResponse ListKeys() => new() { Keys = { broker.Image.Access.Keys.Select(AccessMapping.ToWire) } };

    public async ValueTask<Result<V1.RotateKeyResponse>> RotateKeyAsync(V1.RotateKeyRequest request, CancellationToken cancellationToken)
    {
        long overlap = request.HasOverlapMs ? request.OverlapMs : DefaultOverlapMillis;
        if (overlap is < 0 or > LongestMillis)
        {
            return new Error(ErrorCode.InvalidArgument, $"the overlap must be 0 to 100 years, but is {overlap} ms");
        }

        if (!broker.Image.Access.TryGetKey(request.Id, out AccessKey? old))
        {
            return new Error(ErrorCode.InvalidArgument, $"key {request.Id} does not exist; list the keys with `goqueue key list`");
        }

        if (old.Password is not null)
        {
            return new Error(ErrorCode.InvalidArgument, $"key {old.Id} is a SCRAM password; change it with a Kafka admin client");
        }

        if (old.Certificate.Length > 0)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"key {old.Id} has no secret to rotate; renew the certificate of {old.Certificate} instead"
            );
        }

        // The new key gets the same total lifetime as the old key.
        UnixMillis now = UnixMillis.From(time);
        UnixMillis expires = old.Expires.IsNone ? UnixMillis.None : new UnixMillis(now.Value + (old.Expires.Value - old.Created.Value));
        ApiKey key = ApiKey.Generate();
        AccessKey stored = key.ToStored(old.User, old.Roles, old.Tenant, now, expires);
        V1.RotateKeyResponse response = new() { Key = AccessMapping.ToWire(stored), Secret = key.Reveal() };
        if (request.Aws)
        {
            if (signatures.SecretOf(stored) is not { } secret)
            {
                return NoAwsSecret;
            }

            response.AwsSecret = secret;
        }

        Result<V1.Plan?> ran = await PlanRunner.RunAsync(
            request,
            () => new(PlanRotation(old, overlap)),
            async () =>
                (
                    await ChangeAsync(
                        false,
                        cancellationToken,
                        new AccessChange.AddKey(stored),
                        new AccessChange.ExpireKey(old.Id, new UnixMillis(now.Value + overlap))
                    )
                ).Error
        );
        return !ran.TryGet(out V1.Plan? plan, out Error error) ? error
            : plan is not null ? new V1.RotateKeyResponse { Plan = plan }
            : response;
    }

    public async ValueTask<Result<V1.RevokeKeyResponse>> RevokeKeyAsync(V1.RevokeKeyRequest request, CancellationToken cancellationToken) =>
        (await ChangeAsync(request, request.Force, cancellationToken, new AccessChange.RemoveKey(request.Id))).TryGet(
            out Planned<AccessRegistry> ran,
            out Error error
        )
            ? new V1.RevokeKeyResponse { Plan = ran.Plan }
            : error;

    public async ValueTask<Result<V1.AddRulesResponse>> AddRulesAsync(V1.AddRulesRequest request, CancellationToken cancellationToken)
    {
        List<AccessRule> rules = [];
        foreach (V1.AccessRule wire in request.Rules)
        {
            if (!AccessMapping.FromWire(wire).TryGet(out AccessRule? rule, out Error wrong))
            {
                return wrong;
            }

            if ((CheckCanMatch(rule) ?? CheckGrant(rule)) is { } rejection)
            {
                return rejection;
            }

            rules.Add(rule);
        }

        HashSet<AccessRule> added = [.. rules];
        AuditTrail.AddToCurrent(rules.Select(static rule => $"ACL: {rule}"));
        return (
            await ChangeAsync(request, false, cancellationToken, [.. rules.Select(static rule => new AccessChange.AddRule(rule))])
        ).TryGet(out Planned<AccessRegistry> ran, out Error error)
            ? new V1.AddRulesResponse
            {
                Plan = ran.Plan,
                Rules = { (ran.Applied?.Rules ?? []).Where(rule => added.Contains(rule with { Id = 0 })).Select(AccessMapping.ToWire) },
            }
            : error;
    }

    public V1.ListRulesResponse ListRules() => new() { Rules = { broker.Image.Access.Rules.Select(AccessMapping.ToWire) } };

    public async ValueTask<Result<V1.RemoveRuleResponse>> RemoveRuleAsync(
        V1.RemoveRuleRequest request,
        CancellationToken cancellationToken
    ) =>
        (await ChangeAsync(request, request.Force, cancellationToken, new AccessChange.RemoveRule(request.Id))).TryGet(
            out Planned<AccessRegistry> ran,
            out Error error
        )
            ? new V1.RemoveRuleResponse { Plan = ran.Plan }
            : error;

    public async ValueTask<Result<V1.RemoveSourceResponse>> RemoveSourceAsync(
        V1.RemoveSourceRequest request,
        CancellationToken cancellationToken
    )
    {
        RemoveSourceCommand command = new(request.Topic, request.Source);
        Result<MetadataOutcome> outcome = command.Validate() is { } invalid
            ? invalid
            : await broker.Api.Metadata.ProposeAsync(command, cancellationToken);
        return (outcome.IsOk ? outcome.Value.Error : outcome.Error) is { } error ? error : new V1.RemoveSourceResponse();
    }

    /// <summary>Evaluates the ACLs, even when authentication is off.</summary>
    public Result<V1.TestRulesResponse> Test(V1.TestRulesRequest request)
    {
        if (
            !AccessMapping.ActionsOf([request.Action]).TryGet(out AccessActions action, out Error error)
            || !AccessMapping.KindOf(request.Resource).TryGet(out ResourceKind kind, out error)
        )
        {
            return error;
        }

        if (action == AccessActions.All || kind == ResourceKind.Any)
        {
            return new Error(ErrorCode.InvalidArgument, "an ACL test needs exactly one action and one resource type");
        }

        AccessDecision decision = authorizer.Policy.Decide(
            request.User,
            request.Roles,
            request.HasTenant ? request.Tenant : TenantName.Default,
            action,
            kind,
            request.Name
        );
        V1.TestRulesResponse response = new() { Allowed = decision.IsAllowed, Reason = decision.ToString() };
        if (decision.Rule is { } rule)
        {
            response.Rule = AccessMapping.ToWire(rule);
        }

        return response;
    }

    /// <summary>Plans a key rotation. Omits the current time and the new key ID, which would differ on every dry run.</summary>
    private static Result<IReadOnlyList<PlannedChange>> PlanRotation(AccessKey old, long overlap) =>
        (PlannedChange[])
            [
                new PlannedChange(
                    $"key {old.Id} of {old.User}",
                    old.Expires.IsNone ? "valid" : $"valid until {DateTimeOffset.FromUnixTimeMilliseconds(old.Expires.Value):u}",
                    overlap == 0 ? "expires immediately" : $"expires after {TimeSpan.FromMilliseconds(overlap)}"
                ),
                new PlannedChange($"new key of {old.User}", null, old.Roles.Count == 0 ? "no role" : string.Join(", ", old.Roles)),
            ];

    private ValueTask<Result<Planned<AccessRegistry>>> ChangeAsync(
        V1.IPlannedRequest request,
        bool mayLeaveNoAdmin,
        CancellationToken cancellationToken,
        params AccessChange[] changes
    ) =>
        plans.RunAsync(
            request,
            acts => acts.Cluster.AlterAccessAsync(new AlterAccessCommand(changes, mayLeaveNoAdmin), cancellationToken),
            cancellationToken
        );

    private async ValueTask<Result<AccessRegistry>> ChangeAsync(
        bool mayLeaveNoAdmin,
        CancellationToken cancellationToken,
        params AccessChange[] changes
    ) =>
        broker.IfOpen?.Cluster is { } cluster
            ? await cluster.AlterAccessAsync(new AlterAccessCommand(changes, mayLeaveNoAdmin), cancellationToken)
            : new Error(ErrorCode.MetadataUnavailable, "this node has not joined a cluster yet; retry later");

    /// <summary>Rejects a new deny ACL that could never apply, because its author would rely on it.</summary>
    private Error? CheckCanMatch(AccessRule rule)
    {
        TenantRegistry tenants = broker.Image.Tenants;
        string tenant = rule.Subject.Kind == SubjectKind.User ? tenants.OwnerOf(rule.Subject.Name) : TenantName.Default;
        string? fault =
            !rule.IsDenied || rule.Name.Length == 0 ? null
            : rule is { Resource: ResourceKind.Topic, IsKafka: false } && rule.Name.Contains('*', StringComparison.Ordinal)
                ? "only a trailing * is a wildcard, and a topic name cannot contain one"
            : tenant != TenantName.Default && tenants.OwnerOf(rule.Name) != tenant
                ? $"the user belongs to tenant {tenant}, so write the resource name as {TenantName.PrefixOf(tenant)}{TenantName.Unqualified(rule.Name)}"
            : null;
        return fault is null ? null : new Error(ErrorCode.InvalidArgument, $"the ACL '{rule}' can never match: {fault}");
    }

    /// <summary>A role would also go to the user who chose the grantee's password.</summary>
    private Error? CheckGrant(AccessRule rule) =>
        rule.GrantedRole is not null
        && (HasDelegatedPassword(rule.Subject.Name, isSha512: false) || HasDelegatedPassword(rule.Subject.Name, isSha512: true))
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"a non-admin set the SCRAM password of {rule.Subject.Name}; set the password again as an admin, or revoke it"
            )
            : null;

    private bool HasDelegatedPassword(string user, bool isSha512) =>
        broker.Image.Access.TryGetKey(ScramPassword.KeyIdOf(user, isSha512, isDelegated: true), out _);
}
