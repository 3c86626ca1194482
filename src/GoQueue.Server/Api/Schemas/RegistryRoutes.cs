using GoQueue.Metadata.Access;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Schemas;

/// <summary>The schema registry below <c>/schemas</c>, with the paths that its clients know (S7).</summary>
internal static class RegistryRoutes
{
    public static void AddSchemaRegistry(this IServiceCollection services)
    {
        services.AddSingleton<SubjectEndpoints>();
        services.AddSingleton<SchemaEndpoints>();
        services.AddSingleton<SchemaSettingEndpoints>();
        services.AddSingleton<SchemaService>();
    }

    public static void MapSchemas(this IEndpointRouteBuilder endpoints)
    {
        IServiceProvider services = endpoints.ServiceProvider;
        SubjectEndpoints subjects = services.GetRequiredService<SubjectEndpoints>();
        SchemaEndpoints schemas = services.GetRequiredService<SchemaEndpoints>();
        SchemaSettingEndpoints settings = services.GetRequiredService<SchemaSettingEndpoints>();
        RouteGroupBuilder registry = endpoints.MapGroup("/schemas");

        registry.MapGet("/subjects", subjects.ListAsync).NeedsNoRight();
        registry.MapPost("/subjects/{subject}", subjects.LookUpAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapDelete("/subjects/{subject}", subjects.DeleteAsync).Needs(AccessActions.Delete, ResourceKind.Schema);
        registry.MapPost("/subjects/{subject}/versions", subjects.RegisterAsync).Needs(AccessActions.Create, ResourceKind.Schema);
        registry.MapGet("/subjects/{subject}/versions", subjects.ListVersionsAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapGet("/subjects/{subject}/versions/{version}", subjects.GetAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapDelete("/subjects/{subject}/versions/{version}", subjects.DeleteVersionAsync).Needs(AccessActions.Delete, ResourceKind.Schema);
        registry.MapGet("/subjects/{subject}/versions/{version}/schema", subjects.GetTextAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapGet("/subjects/{subject}/versions/{version}/referencedby", subjects.ListUsersAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapPost("/compatibility/subjects/{subject}/versions", subjects.CheckAsync).Needs(AccessActions.Describe, ResourceKind.Schema);
        registry.MapPost("/compatibility/subjects/{subject}/versions/{version}", subjects.CheckAsync).Needs(AccessActions.Describe, ResourceKind.Schema);

        registry.MapGet("/schemas", schemas.ListAsync).NeedsNoRight();
        registry.MapGet("/schemas/types", schemas.ListTypesAsync).NeedsNoRight();
        registry.MapGet("/schemas/ids/{id}", schemas.GetAsync).NeedsNoRight();
        registry.MapGet("/schemas/ids/{id}/schema", schemas.GetTextAsync).NeedsNoRight();
        registry.MapGet("/schemas/ids/{id}/subjects", schemas.ListSubjectsAsync).NeedsNoRight();
        registry.MapGet("/schemas/ids/{id}/versions", schemas.ListVersionsAsync).NeedsNoRight();
        registry.MapGet("/schemas/guids/{guid}", schemas.GetByGuidAsync).NeedsNoRight();
        registry.MapGet("/contexts", schemas.ListContextsAsync).NeedsNoRight();
        registry.MapGet("/associations/resources/{*rest}", schemas.ListAssociationsAsync).NeedsNoRight();

        foreach ((string path, ResourceKind of) in ((string, ResourceKind)[])[("", ResourceKind.Cluster), ("/{subject}", ResourceKind.Schema)])
        {
            registry.MapGet("/config" + path, settings.GetLevelAsync).Needs(AccessActions.Describe, of);
            registry.MapPut("/config" + path, settings.SetLevelAsync).Needs(AccessActions.Alter, of);
            registry.MapDelete("/config" + path, settings.ClearLevelAsync).Needs(AccessActions.Alter, of);
            registry.MapGet("/mode" + path, settings.GetModeAsync).Needs(AccessActions.Describe, of);
            registry.MapPut("/mode" + path, settings.SetModeAsync).Needs(AccessActions.Alter, of);
            registry.MapDelete("/mode" + path, settings.ClearModeAsync).Needs(AccessActions.Alter, of);
        }

        registry.MapGet("/", static context => RegistryReply.SendAsync(context, static json =>
        {
            json.WriteStartObject();
            json.WriteEndObject();
        })).NeedsNoRight();
        registry.Map("/{*rest}", static context => RegistryReply.RefuseAsync(context, 404, 404, "no endpoint exists for this path and method")).NeedsNoRight();
    }
}
