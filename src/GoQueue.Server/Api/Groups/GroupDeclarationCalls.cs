using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>The calls that create groups and change their settings.</summary>
internal sealed class GroupDeclarationCalls(GroupDeclarationService groups) : IFeature
{
    public static void AddServices(IServiceCollection services) => services.AddSingleton<GroupDeclarationService>();

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.GroupsCreateRequest, V1.GroupsCreateResponse>(groups.CreateAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group, "definition.group", inRest: "group")
            .Audited()
            .Rest("POST /v1/groups", GroupDeclarationDocs.Create, status: 201)
            .FromBody<V1.GroupDefinition>(static body => new V1.GroupsCreateRequest { Definition = body })
            .Returns(static response => response.Definition);
        calls
            .Unary<V1.GroupsDeclareRequest, V1.GroupsDeclareResponse>(groups.DeclareAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group, "definition.group", inRest: "group")
            .Audited()
            .Rest("PUT /v1/groups/{group}", GroupDeclarationDocs.Declare)
            .FromBody<V1.GroupDefinition>(static body => new V1.GroupsDeclareRequest { Definition = body })
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Definition.Group))
            .FromRoute("group", static (request, value) => request.Definition.Group = value)
            .Returns(static response => response.Definition);
        calls
            .Unary<V1.GroupsAlterRequest, V1.GroupsAlterResponse>(groups.AlterAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Rest("PATCH /v1/groups/{group}", GroupDeclarationDocs.Alter)
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Group))
            .FromRoute("group", static (request, value) => request.Group = value)
            .Returns(static response => response.Definition);
    }
}
