using System.Text.Json;
using GoQueue.Broker.Schemas;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Schemas;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Schemas;

/// <summary>Parses schema registry requests.</summary>
internal static class RegistryRequest
{
    private const string DefaultContext = ":.:";

    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = StrictJson.MaxDepth, AllowDuplicateProperties = false };

    /// <summary>Rewrites the subject <c>:.:name</c> to <c>name</c>. Must be called before authorization.</summary>
    public static void RemoveDefaultContext(HttpRequest request)
    {
        if (!request.Path.StartsWithSegments("/schemas", StringComparison.Ordinal))
        {
            return;
        }

        if (request.RouteValues["subject"] is string subject and not DefaultContext)
        {
            request.RouteValues["subject"] = WithoutDefaultContext(subject);
        }

        if (request.Query["subjectPrefix"] is [{ } prefix])
        {
            request.QueryString = QueryString
                .Create(request.Query.Where(static one => one.Key != "subjectPrefix"))
                .Add("subjectPrefix", WithoutDefaultContext(prefix));
        }
    }

    public static string SubjectOf(HttpContext context) => (string)context.Request.RouteValues["subject"]!;

    /// <summary>Parses a boolean query parameter, ignoring case because some clients capitalize it.</summary>
    public static bool Flag(HttpContext context, string name, bool otherwise = false) =>
        bool.TryParse(context.Request.Query[name], out bool value) ? value : otherwise;

    public static int Number(HttpContext context, string name, int otherwise) =>
        int.TryParse(context.Request.Query[name], out int value) && value >= 0 ? value : otherwise;

    /// <summary>Returns the version in the path: 0 for the latest, or null if invalid.</summary>
    public static int? VersionOf(HttpContext context) =>
        (string?)context.Request.RouteValues["version"] switch
        {
            "latest" or "-1" => 0,
            string text when int.TryParse(text, System.Globalization.NumberStyles.None, null, out int version) && version >= 1 => version,
            _ => null,
        };

    public static Task RefuseVersionAsync(HttpContext context) =>
        RegistryReply.RefuseAsync(
            context,
            422,
            42202,
            $"'{context.Request.RouteValues["version"]}' is not a version: use a number of 1 or more, or latest"
        );

    public static async ValueTask<Result<JsonElement>> ReadObjectAsync(RestContext rest, HttpContext context)
    {
        if (!(await rest.ReadBodyAsync(context)).TryGet(out RequestBody? body, out Error error))
        {
            return error;
        }

        using (body)
        {
            try
            {
                Utf8JsonReader reader = new(body.Span, new JsonReaderOptions { MaxDepth = Strict.MaxDepth });
                using JsonDocument document = JsonDocument.ParseValue(ref reader);
                return document.RootElement.ValueKind != JsonValueKind.Object
                        ? new Error(ErrorCode.MalformedRequest, "the body is not a JSON object")
                    : reader.Read() ? new Error(ErrorCode.MalformedRequest, "unexpected data follows the JSON object")
                    : document.RootElement.Clone();
            }
            catch (JsonException malformed)
            {
                return new Error(ErrorCode.MalformedRequest, $"the body is not JSON: {malformed.Message}");
            }
        }
    }

    public static async ValueTask<Result<SchemaDraft>> ReadSchemaAsync(RestContext rest, HttpContext context)
    {
        if (!(await ReadObjectAsync(rest, context)).TryGet(out JsonElement body, out Error error))
        {
            return error;
        }

        try
        {
            Result<SchemaDraft> draft = ToDraft(body, Flag(context, "normalize"));
            return draft.IsOk ? AuthorizeReferences(rest.Access, context, draft.Value) : draft;
        }
        catch (Exception wrong) when (wrong is InvalidOperationException or FormatException or KeyNotFoundException)
        {
            return new Error(
                ErrorCode.MalformedRequest,
                "the body has a field of another type; expected are schema, schemaType, references (name, subject, version), id and version"
            );
        }
    }

    /// <summary>A reference exposes the referenced schema and blocks its deletion, so the caller must be allowed to describe it.</summary>
    private static Result<SchemaDraft> AuthorizeReferences(Authorizer access, HttpContext context, SchemaDraft draft)
    {
        SchemaReference[] references = [.. draft.References.Select(one => one with { Subject = access.ToInternal(context, one.Subject) })];
        foreach (SchemaReference reference in references)
        {
            if (access.Authorize(context, AccessActions.Describe, ResourceKind.Schema, reference.Subject) is { } denied)
            {
                return denied;
            }
        }

        return draft with
        {
            References = references,
        };
    }

    private static Result<SchemaDraft> ToDraft(JsonElement body, bool isNormalized)
    {
        if (Text(body, "schema") is not { } schema)
        {
            return new Error(ErrorCode.InvalidSchema, "the body lacks the field 'schema', which must contain the schema as a string");
        }

        // These fields would be neither stored nor enforced, so accepting them would be misleading.
        if (
            Array.Find((string[])["metadata", "ruleSet", "schemaTagsToAdd", "schemaTagsToRemove"], name =>
                IsGiven(body, name) && !(name == "metadata" && IsEmpty(body.GetProperty(name)))
            ) is
            { } unknown
        )
        {
            return new Error(ErrorCode.InvalidSchema, $"the field '{unknown}' is not supported by this registry; omit it");
        }

        if (SchemaNames.ParseType(Text(body, "schemaType") ?? "AVRO") is not { } type)
        {
            return new Error(ErrorCode.InvalidSchema, $"unknown schema type '{Text(body, "schemaType")}'; use AVRO, JSON or PROTOBUF");
        }

        SchemaReference[] references = IsGiven(body, "references")
            ?
            [
                .. body.GetProperty("references")
                    .EnumerateArray()
                    .Select(static one => new SchemaReference(
                        one.GetProperty("name").GetString()!,
                        WithoutDefaultContext(one.GetProperty("subject").GetString() ?? string.Empty),
                        one.GetProperty("version").GetInt32()
                    )),
            ]
            : [];
        return Array.Exists(references, static one => one.Name is null || SubjectName.Validate(one.Subject ?? string.Empty) is not null)
            ? new Error(ErrorCode.InvalidSchema, "a reference has no name or no subject")
            : new SchemaDraft(type, schema, references)
            {
                IsNormalized = isNormalized,
                Id = Number(body, "id"),
                Version = Number(body, "version"),
            };
    }

    private static string WithoutDefaultContext(string subject) =>
        subject.StartsWith(DefaultContext, StringComparison.Ordinal) ? subject[DefaultContext.Length..] : subject;

    private static bool IsEmpty(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().All(static field => IsEmpty(field.Value)),
            JsonValueKind.Array => value.GetArrayLength() == 0,
            _ => value.ValueKind == JsonValueKind.Null,
        };

    private static bool IsGiven(JsonElement body, string name) =>
        body.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null;

    public static string? Text(JsonElement body, string name) => IsGiven(body, name) ? body.GetProperty(name).GetString() : null;

    /// <summary>Reads an optional number. Clients send -1 for none, which becomes 0.</summary>
    private static int Number(JsonElement body, string name) => IsGiven(body, name) ? Math.Max(0, body.GetProperty(name).GetInt32()) : 0;
}
