using System.Text.Json;
using GoQueue.Contracts.Json;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schemas;

/// <summary>Writes responses in the schema registry format (S6): its media type, and errors with a numeric code and a message.</summary>
internal static class RegistryReply
{
    public const string MediaType = "application/vnd.schemaregistry.v1+json";

    public static async Task SendAsync(HttpContext context, Action<Utf8JsonWriter> write, int status = StatusCodes.Status200OK)
    {
        HttpResponse response = context.Response;
        response.StatusCode = status;
        response.ContentType = MediaType;
        using (Utf8JsonWriter json = new(response.BodyWriter, JsonReply.WriterOptions))
        {
            write(json);
            json.Flush();
            response.ContentLength = json.BytesCommitted;
        }

        await response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    /// <summary>Responds with the plan of a dry run.</summary>
    public static Task SendAsync(HttpContext context, V1.Plan plan) =>
        SendAsync(context, json =>
            MessageJson.Write(json, HiddenNames.Remove(context.RequestServices.GetRequiredService<Authorizer>(), context, plan))
        );

    public static Task RefuseAsync(HttpContext context, int status, int code, string message) =>
        SendAsync(
            context,
            json =>
            {
                json.WriteStartObject();
                json.WriteNumber("error_code"u8, code);
                json.WriteString("message"u8, message);
                json.WriteEndObject();
            },
            status
        );

    /// <param name="isVersion">The request targets one version instead of a whole subject, which changes some error codes.</param>
    public static Task RefuseAsync(HttpContext context, Error error, bool isVersion = false)
    {
        (int status, int code) = error.Code switch
        {
            ErrorCode.UnknownSubject => (404, 40401),
            ErrorCode.UnknownSchemaVersion => (404, 40402),
            ErrorCode.UnknownSchema => (404, 40403),
            ErrorCode.SchemaDeleted => (404, isVersion ? 40406 : 40404),
            ErrorCode.SchemaNotDeleted => (404, isVersion ? 40407 : 40405),
            ErrorCode.IncompatibleSchema => (409, 409),
            ErrorCode.InvalidSchema => (422, 42201),
            ErrorCode.SchemaReadOnly => (422, 42205),
            ErrorCode.SchemaReferenced => (422, 42206),
            ErrorCode.SchemaIdMismatch => (422, 42207),
            ErrorCode.InvalidSubject => (422, 42208),
            ErrorCode.SchemaTooLarge or ErrorCode.MessageTooLarge => (422, 42209),
            ErrorCode.MalformedRequest or ErrorCode.InvalidArgument => (400, 400),
            ErrorCode.PermissionDenied => (403, 40301),
            ErrorCode.PreconditionFailed => (412, 412),
            ErrorCode.Overloaded => (429, 429),
            ErrorCode.Timeout or ErrorCode.OutcomeUnknown => (500, 50002),
            ErrorCode.MetadataUnavailable => (500, 50003),
            _ => (500, 50001),
        };
        return RefuseAsync(context, status, code, context.ToExternal(error).Detail);
    }
}
