using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Security.Authentication;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary>The calls that manage API keys and ACLs, and the caller's session.</summary>
internal sealed class AccessCalls(AccessAdmin admin, SessionEndpoint session) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<AccessAdmin>();
        services.AddSingleton<SignatureAuthentication>();
        services.AddSingleton<SessionEndpoint>();
    }

    public void Declare(CallTable calls)
    {
        calls.Rest("GET /v1/session", AccessDocs.Session, session.HandleAsync).NeedsNoRight();

        calls
            .Unary<V1.CreateKeyRequest, V1.CreateKeyResponse>(admin.CreateKeyAsync)
            .NeedsAdmin()
            .Rest("POST /v1/admin/keys", AccessDocs.CreateKey, status: 201)
            .FromBody();

        calls
            .Unary<V1.ListKeysRequest, V1.ListKeysResponse>(_ => admin.ListKeys())
            .NeedsAdmin()
            .Rest("GET /v1/admin/keys", AccessDocs.ListKeys);

        calls
            .Unary<V1.RotateKeyRequest, V1.RotateKeyResponse>(admin.RotateKeyAsync)
            .NeedsAdmin()
            .Rest("POST /v1/admin/keys/{key}/rotate", AccessDocs.RotateKey, status: 201)
            .FromBody()
            .FromRoute("key", static (request, value) => request.Id = value);

        calls
            .Unary<V1.RevokeKeyRequest, V1.RevokeKeyResponse>(admin.RevokeKeyAsync)
            .NeedsAdmin()
            .Rest("DELETE /v1/admin/keys/{key}", AccessDocs.RevokeKey, status: 204)
            .FromRoute("key", static (request, value) => request.Id = value)
            .FromQuery(["force"], static (request, query) => request.Force = query.Flag("force"));

        calls
            .Unary<V1.AddRulesRequest, V1.AddRulesResponse>(admin.AddRulesAsync)
            .NeedsAdmin()
            .Rest("POST /v1/admin/acls", AccessDocs.AddRules, status: 201)
            .FromBody();

        calls
            .Unary<V1.ListRulesRequest, V1.ListRulesResponse>(_ => admin.ListRules())
            .NeedsAdmin()
            .Rest("GET /v1/admin/acls", AccessDocs.ListRules);

        calls
            .Unary<V1.RemoveRuleRequest, V1.RemoveRuleResponse>(admin.RemoveRuleAsync)
            .NeedsAdmin()
            .Rest("DELETE /v1/admin/acls/{rule}", AccessDocs.RemoveRule, status: 204)
            .FromRoute("rule", static (request, id) => request.Id = id, "the ACL id in the path must be an integer of 1 or more")
            .FromQuery(["force"], static (request, query) => request.Force = query.Flag("force"));

        calls
            .Unary<V1.RemoveSourceRequest, V1.RemoveSourceResponse>(admin.RemoveSourceAsync)
            .NeedsAdmin()
            .Rest("POST /v1/admin/acls/remove-source", AccessDocs.RemoveSource, status: 204)
            .FromBody();

        calls
            .Unary<V1.TestRulesRequest, V1.TestRulesResponse>(admin.Test)
            .NeedsAdmin()
            .ChangesNothing()
            .Rest("POST /v1/admin/acls/test", AccessDocs.Test)
            .FromBody();
    }
}
