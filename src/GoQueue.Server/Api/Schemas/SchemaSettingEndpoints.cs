using System.Text.Json;
using GoQueue.Broker.Schemas;
using GoQueue.Core;
using GoQueue.Metadata.Schemas;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schemas;

/// <summary>
/// Endpoints for the compatibility level and mode, globally and per subject. A subject without its own setting returns an error, unless the
/// request sets <c>defaultToGlobal</c>.
/// </summary>
internal sealed class SchemaSettingEndpoints(RestContext rest, BrokerPorts broker, PlanRunner plans)
{
    private static readonly (SchemaMode Mode, string Name)[] Modes =
    [
        (SchemaMode.ReadWrite, "READWRITE"),
        (SchemaMode.ReadOnly, "READONLY"),
        (SchemaMode.ReadOnlyOverride, "READONLY_OVERRIDE"),
        (SchemaMode.Import, "IMPORT"),
    ];

    public Task GetLevelAsync(HttpContext context) =>
        GetAsync(context, "compatibilityLevel", 40408, static (registry, subject) =>
            (subject is null ? registry.Compatibility : subject.Compatibility) is { } level ? SchemaNames.Of(level) : null
        );

    public Task GetModeAsync(HttpContext context) =>
        GetAsync(context, "mode", 40409, static (registry, subject) =>
            (subject is null ? registry.Mode : subject.Mode) is { } mode ? NameOf(mode) : null
        );

    public async Task SetLevelAsync(HttpContext context)
    {
        if (!(await ReadAsync(context, "compatibility")).TryGet(out string? asked, out Error error))
        {
            await RegistryReply.RefuseAsync(context, error);
            return;
        }

        await (
            SchemaNames.ParseLevel(asked) is { } level
                ? ChangeAsync(
                    context,
                    schemas => schemas.SetCompatibilityAsync(SubjectOf(context), level, context.RequestAborted),
                    "compatibility",
                    asked.ToUpperInvariant()
                )
                : RegistryReply.RefuseAsync(context, 422, 42203, $"unknown compatibility level '{asked}'; use {SchemaNames.AllLevels}")
        );
    }

    public async Task SetModeAsync(HttpContext context)
    {
        if (!(await ReadAsync(context, "mode")).TryGet(out string? asked, out Error error))
        {
            await RegistryReply.RefuseAsync(context, error);
            return;
        }

        SchemaMode mode = Array.Find(Modes, known => known.Name.Equals(asked, StringComparison.OrdinalIgnoreCase)).Mode;
        await (
            mode == 0 || (mode == SchemaMode.ReadOnlyOverride && SubjectOf(context) is not null)
                ? RegistryReply.RefuseAsync(
                    context,
                    422,
                    42204,
                    $"unsupported mode '{asked}'; use {string.Join(", ", Modes.Select(static known => known.Name))} (the third applies only "
                        + "to the whole registry)"
                )
                : ChangeAsync(
                    context,
                    schemas =>
                        schemas.SetModeAsync(SubjectOf(context), mode, RegistryRequest.Flag(context, "force"), context.RequestAborted),
                    "mode",
                    NameOf(mode)
                )
        );
    }

    public Task ClearLevelAsync(HttpContext context) =>
        ClearAsync(
            context,
            "compatibilityLevel",
            40408,
            static (registry, subject) =>
                (subject is null ? registry.Compatibility : subject.Compatibility) is { } level ? SchemaNames.Of(level) : null,
            schemas => schemas.SetCompatibilityAsync(SubjectOf(context), null, context.RequestAborted)
        );

    public Task ClearModeAsync(HttpContext context) =>
        ClearAsync(
            context,
            "mode",
            40409,
            static (registry, subject) => (subject is null ? registry.Mode : subject.Mode) is { } mode ? NameOf(mode) : null,
            schemas => schemas.SetModeAsync(SubjectOf(context), null, isForced: false, context.RequestAborted)
        );

    private static string NameOf(SchemaMode mode) => Array.Find(Modes, known => known.Mode == mode).Name;

    /// <summary>Returns the route's subject, or null for the global setting.</summary>
    private static string? SubjectOf(HttpContext context) =>
        context.Request.RouteValues.ContainsKey("subject") ? RegistryRequest.SubjectOf(context) : null;

    private async Task GetAsync(HttpContext context, string name, int missing, Func<SchemaRegistry, SubjectImage?, string?> read)
    {
        if (!(await broker.Api.Schemas.ReadAsync(context.RequestAborted)).TryGet(out SchemaRegistry? registry, out Error error))
        {
            await RegistryReply.RefuseAsync(context, error);
            return;
        }

        string? own = Own(context, registry, read) ?? (RegistryRequest.Flag(context, "defaultToGlobal") ? read(registry, null) : null);
        await (own is null ? RefuseMissingAsync(context, missing, name) : SendAsync(context, name, own));
    }

    /// <summary>Clears a setting and responds with its previous value.</summary>
    private async Task ClearAsync(
        HttpContext context,
        string name,
        int missing,
        Func<SchemaRegistry, SubjectImage?, string?> read,
        Func<ISchemaRequests, ValueTask<Error>> clear
    )
    {
        if (!(await broker.Api.Schemas.ReadAsync(context.RequestAborted)).TryGet(out SchemaRegistry? registry, out Error error))
        {
            await RegistryReply.RefuseAsync(context, error);
            return;
        }

        if (Own(context, registry, read) is not { } before)
        {
            await RefuseMissingAsync(context, missing, name);
            return;
        }

        await ChangeAsync(context, clear, name, before);
    }

    private static string? Own(HttpContext context, SchemaRegistry registry, Func<SchemaRegistry, SubjectImage?, string?> read) =>
        SubjectOf(context) is not { } subject ? read(registry, null)
        : registry.TryGetSubject(subject, out SubjectImage? known) ? read(registry, known)
        : null;

    private static Task RefuseMissingAsync(HttpContext context, int code, string name) =>
        RegistryReply.RefuseAsync(
            context,
            404,
            code,
            $"subject '{SubjectOf(context)}' has no subject-level {name}; ?defaultToGlobal=true returns the global value"
        );

    private async Task ChangeAsync(HttpContext context, Func<ISchemaRequests, ValueTask<Error>> change, string name, string value)
    {
        PlanChoice choice = new();
        Result<V1.Plan?> ran = PlannedCall.Read(context, choice) is { } error
            ? error
            : await plans.RunAsync(choice, acts => PlanRunner.ErrorOf(change(acts.Schemas)), context.RequestAborted);
        await (
            !ran.IsOk ? RegistryReply.RefuseAsync(context, ran.Error)
            : ran.Value is { } plan ? RegistryReply.SendAsync(context, plan)
            : SendAsync(context, name, value)
        );
    }

    private static Task SendAsync(HttpContext context, string name, string value) => RegistryReply.SendAsync(context, json =>
        {
            json.WriteStartObject();
            json.WriteString(name, value);
            json.WriteEndObject();
        });

    private async ValueTask<Result<string>> ReadAsync(HttpContext context, string name)
    {
        if (!(await RegistryRequest.ReadObjectAsync(rest, context)).TryGet(out JsonElement body, out Error error))
        {
            return error;
        }

        string[] others =
        [
            .. body.EnumerateObject()
                .Where(property => property.Name != name && property.Value.ValueKind != JsonValueKind.Null)
                .Select(static property => property.Name),
        ];
        return others.Length > 0
                ? new Error(ErrorCode.MalformedRequest, $"this registry does not support the setting {string.Join(", ", others)}; omit it")
            : body.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString()!
            : new Error(ErrorCode.MalformedRequest, $"the body lacks the string field '{name}'");
    }
}
