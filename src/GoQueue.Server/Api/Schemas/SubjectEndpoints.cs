using System.Text.Json;
using GoQueue.Broker.Schemas;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Schemas;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Schemas;

/// <summary>Subjects and their versions.</summary>
internal sealed class SubjectEndpoints(RestContext rest, BrokerPorts broker, PlanRunner plans, Authorizer access)
{
    public async Task ListAsync(HttpContext context)
    {
        if (!(await broker.Api.Schemas.ReadAsync(context.RequestAborted)).TryGet(out SchemaRegistry? registry, out Error error))
        {
            await RegistryReply.RefuseAsync(context, error);
            return;
        }

        string prefix = context.Request.Query["subjectPrefix"].ToString() is { Length: > 0 } asked && asked != ":*:" ? asked : string.Empty;
        bool includesDeleted = RegistryRequest.Flag(context, "deleted");
        bool isDeletedOnly = RegistryRequest.Flag(context, "deletedOnly");
        IEnumerable<string> names = registry
            .All.Where(subject =>
                subject.Versions.Count > 0
                && subject.Name.StartsWith(prefix, StringComparison.Ordinal)
                && (isDeletedOnly ? !subject.IsLive : includesDeleted || subject.IsLive)
            )
            .Select(static subject => subject.Name)
            .Where(name => access.IsVisible(context, ResourceKind.Schema, name))
            .Skip(RegistryRequest.Number(context, "offset", 0))
            .Take(RegistryRequest.Number(context, "limit", int.MaxValue));
        await RegistryReply.SendAsync(context, json => SchemaJson.Write(json, names.Select(context.ToExternal)));
    }

    public async Task RegisterAsync(HttpContext context)
    {
        Result<SchemaDraft> draft = await RegistryRequest.ReadSchemaAsync(rest, context);
        Result<RegisteredSchema> registered = draft.IsOk
            ? await broker.Api.Schemas.RegisterAsync(RegistryRequest.SubjectOf(context), draft.Value, context.RequestAborted)
            : draft.Error;
        await RespondAsync(context, registered);
    }

    public async Task LookUpAsync(HttpContext context)
    {
        Result<SchemaDraft> draft = await RegistryRequest.ReadSchemaAsync(rest, context);
        Result<RegisteredSchema> found = draft.IsOk
            ? await broker.Api.Schemas.LookUpAsync(
                RegistryRequest.SubjectOf(context),
                draft.Value,
                RegistryRequest.Flag(context, "deleted"),
                context.RequestAborted
            )
            : draft.Error;
        await RespondAsync(context, found);
    }

    public async Task ListVersionsAsync(HttpContext context)
    {
        bool includesDeleted = RegistryRequest.Flag(context, "deleted");
        Result<SubjectImage> subject = await FindAsync(context, includesDeleted);
        await (
            subject.IsOk
                ? RegistryReply.SendAsync(context, json =>
                    SchemaJson.Write(
                        json,
                        subject
                            .Value.Versions.Where(version => includesDeleted || !version.IsDeleted)
                            .Select(static version => version.Version)
                    )
                )
                : RegistryReply.RefuseAsync(context, subject.Error)
        );
    }

    public Task GetAsync(HttpContext context) => WithVersionAsync(context, found => RespondAsync(context, found));

    public Task GetTextAsync(HttpContext context) =>
        WithVersionAsync(context, found => SchemaEndpoints.SendTextAsync(context, found.Schema.Text));

    /// <summary>Lists the IDs of the schemas that reference this version.</summary>
    public Task ListReferencedByAsync(HttpContext context) => WithVersionAsync(context, async found =>
        {
            Result<SchemaRegistry> registry = await broker.Api.Schemas.ReadAsync(context.RequestAborted);
            await (
                registry.IsOk
                    ? RegistryReply.SendAsync(context, json =>
                        SchemaJson.Write(
                            json,
                            registry.Value.ReferencesTo(found.Subject, found.Version.Version).Select(static schema => schema.Id)
                        )
                    )
                    : RegistryReply.RefuseAsync(context, registry.Error)
            );
        });

    public Task DeleteAsync(HttpContext context) =>
        DeleteAsync(context, RegistryRequest.SubjectOf(context), null, static (json, versions) => SchemaJson.Write(json, versions));

    public Task DeleteVersionAsync(HttpContext context) =>
        WithVersionAsync(
            context,
            found => DeleteAsync(context, found.Subject, found.Version.Version, (json, _) => json.WriteNumberValue(found.Version.Version)),
            includesDeleted: true
        );

    public async Task CheckAsync(HttpContext context)
    {
        int? version = null;
        string subject = RegistryRequest.SubjectOf(context);
        if (context.Request.RouteValues.ContainsKey("version"))
        {
            if (RegistryRequest.VersionOf(context) is null)
            {
                await RegistryRequest.RefuseVersionAsync(context);
                return;
            }

            Result<RegisteredSchema> found = await FindVersionAsync(context, includesDeleted: false);
            if (!found.IsOk)
            {
                await RegistryReply.RefuseAsync(context, found.Error);
                return;
            }

            version = found.Value.Version.Version;
        }

        Result<SchemaDraft> draft = await RegistryRequest.ReadSchemaAsync(rest, context);
        Result<IReadOnlyList<string>> reasons = draft.IsOk
            ? await broker.Api.Schemas.CheckAsync(subject, version, draft.Value, context.RequestAborted)
            : draft.Error;
        if (!reasons.IsOk)
        {
            await RegistryReply.RefuseAsync(context, reasons.Error);
            return;
        }

        await RegistryReply.SendAsync(context, json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("is_compatible"u8, reasons.Value.Count == 0);
            if (RegistryRequest.Flag(context, "verbose"))
            {
                json.WritePropertyName("messages"u8);
                SchemaJson.Write(json, reasons.Value);
            }

            json.WriteEndObject();
        });
    }

    private async Task DeleteAsync(HttpContext context, string subject, int? version, Action<Utf8JsonWriter, IReadOnlyList<int>> write)
    {
        PlanChoice choice = new();
        bool isPermanent = RegistryRequest.Flag(context, "permanent");
        Result<Planned<IReadOnlyList<int>>> ran = PlannedCall.Read(context, choice) is { } error
            ? error
            : await plans.RunAsync(
                choice,
                acts => acts.Schemas.DeleteAsync(subject, version, isPermanent, context.RequestAborted),
                context.RequestAborted
            );
        await (
            !ran.IsOk ? RegistryReply.RefuseAsync(context, ran.Error, isVersion: version is not null)
            : ran.Value.Plan is { } plan ? RegistryReply.SendAsync(context, plan)
            : RegistryReply.SendAsync(context, json => write(json, ran.Value.Applied!))
        );
    }

    private Task RespondAsync(HttpContext context, Result<RegisteredSchema> found) =>
        !found.IsOk ? RegistryReply.RefuseAsync(context, found.Error)
        : SchemaEndpoints.TextOf(broker, context, found.Value.Schema).TryGet(out string? text, out Error error)
            ? RegistryReply.SendAsync(context, json =>
                SchemaJson.Write(json, context, found.Value.Schema, text, found.Value.Subject, found.Value.Version.Version)
            )
        : RegistryReply.RefuseAsync(context, error);

    private async Task WithVersionAsync(HttpContext context, Func<RegisteredSchema, Task> answer, bool includesDeleted = false)
    {
        if (RegistryRequest.VersionOf(context) is null)
        {
            await RegistryRequest.RefuseVersionAsync(context);
            return;
        }

        Result<RegisteredSchema> found = await FindVersionAsync(context, includesDeleted || RegistryRequest.Flag(context, "deleted"));
        await (found.IsOk ? answer(found.Value) : RegistryReply.RefuseAsync(context, found.Error));
    }

    private async ValueTask<Result<SubjectImage>> FindAsync(HttpContext context, bool includesDeleted)
    {
        string name = RegistryRequest.SubjectOf(context);
        return !(await broker.Api.Schemas.ReadAsync(context.RequestAborted)).TryGet(out SchemaRegistry? registry, out Error error) ? error
            : registry.TryGetSubject(name, out SubjectImage? subject) && (includesDeleted ? subject.Versions.Count > 0 : subject.IsLive)
                ? subject
            : new Error(ErrorCode.UnknownSubject, $"subject '{name}' does not exist");
    }

    private async ValueTask<Result<RegisteredSchema>> FindVersionAsync(HttpContext context, bool includesDeleted)
    {
        if (!(await FindAsync(context, includesDeleted)).TryGet(out SubjectImage? subject, out Error error))
        {
            return error;
        }

        int asked = RegistryRequest.VersionOf(context)!.Value;
        SubjectVersion version = (includesDeleted ? subject.Versions : subject.Live).LastOrDefault(known =>
            asked == 0 || known.Version == asked
        );
        return
            version.Version > 0
            && (await broker.Api.Schemas.FindAsync(version.SchemaId, context.RequestAborted)).TryGet(out SchemaImage? schema, out _)
            ? new RegisteredSchema(subject.Name, version, schema)
            : new Error(ErrorCode.UnknownSchemaVersion, $"subject '{subject.Name}' has no version {asked}");
    }
}
