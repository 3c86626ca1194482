using System.Text.Encodings.Web;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Server.Errors;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Security.Tenants;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Writes all HTTP errors as <c>application/problem+json</c>, with a stable <c>code</c> and a retriable flag.</summary>
internal static class Problem
{
    private const int MaxInstanceLength = 256;
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Task WriteAsync(HttpContext context, ErrorCode code, string detail) => WriteAsync(context, new Error(code, detail));

    /// <param name="status">Overrides the code's usual status, for example for a wrong method or media type.</param>
    /// <param name="extra">Writes additional JSON members.</param>
    /// <param name="isRecognised">
    /// Whether the request is idempotent. If not, an error with an unknown outcome is not marked as retriable.
    /// </param>
    public static async Task WriteAsync(
        HttpContext context,
        Error error,
        int? status = null,
        Action<Utf8JsonWriter>? extra = null,
        bool isRecognised = true
    )
    {
        HttpResponse response = context.Response;
        if (response.HasStarted)
        {
            // Abort, so that a partial response does not look complete.
            context.Abort();
            return;
        }

        if (
            StaleMetadataGuard.NotFoundCode(ErrorCodes.Name(error.Code)) is not null
            && context.RequestServices?.GetService<StaleMetadataGuard>() is { } guard
            && await guard.ConfirmAsync(context, error) is { } unconfirmed
        )
        {
            (error, status) = (unconfirmed, null);
        }

        PublishRecorder.Failed(context, error.Code);
        error = context.ToExternal(error);
        bool isRetriable = IsRetriable(error.Code, isRecognised);
        response.StatusCode = status ?? ErrorMapping.ToHttpStatus(error.Code);
        response.ContentType = "application/problem+json";
        if (error.Code == ErrorCode.Unauthenticated)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        if (isRetriable)
        {
            response.Headers.TryAdd("Retry-After", error.Code == ErrorCode.DiskFull ? "10" : "1"); // a quota sets its own
        }

        using (Utf8JsonWriter json = new(response.BodyWriter, WriterOptions))
        {
            string name = ErrorCodes.Name(error.Code);
            json.WriteStartObject();
            json.WriteString("type"u8, $"urn:goqueue:error:{name}");
            json.WriteString("title"u8, ErrorCodes.Describe(error.Code));
            json.WriteNumber("status"u8, response.StatusCode);
            json.WriteString("detail"u8, Secrets.RedactKeys(error.Detail));
            json.WriteString("instance"u8, Instance(Secrets.RedactKeys(context.Request.Path.Value ?? string.Empty)));
            json.WriteString("code"u8, name);
            json.WriteBoolean("retriable"u8, isRetriable);
            json.WriteString("traceId"u8, context.TraceIdentifier);
            extra?.Invoke(json);
            json.WriteEndObject();
            json.Flush();
            response.ContentLength = json.BytesCommitted;
        }

        await response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    /// <summary>Writes a publish error, including whether the message may have been stored anyway.</summary>
    public static Task WritePublishAsync(HttpContext context, Error error, bool isRecognised) =>
        WriteAsync(
            context,
            error,
            extra: json => json.WriteBoolean("mayBeStored"u8, ErrorCodes.IsOutcomeUnknown(error.Code)),
            isRecognised: isRecognised
        );

    /// <summary>Writes the <c>error</c> member of one item in a multi-result response.</summary>
    public static void WriteShort(Utf8JsonWriter json, Error error, bool isRecognised = true)
    {
        json.WriteStartObject("error"u8);
        json.WriteString("code"u8, ErrorCodes.Name(error.Code));
        json.WriteString("detail"u8, error.WithoutPaths().Detail);
        json.WriteBoolean("retriable"u8, IsRetriable(error.Code, isRecognised));
        json.WriteEndObject();
    }

    private static bool IsRetriable(ErrorCode code, bool isRecognised) =>
        ErrorCodes.IsRetriable(code) && (isRecognised || !ErrorCodes.IsOutcomeUnknown(code));

    private static string Instance(string path) =>
        path.Length <= MaxInstanceLength ? path : string.Concat(path.AsSpan(0, MaxInstanceLength), "...");
}
