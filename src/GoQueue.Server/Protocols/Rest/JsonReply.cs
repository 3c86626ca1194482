using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using GoQueue.Contracts.Json;
using GoQueue.Core;
using GoQueue.Server.Security;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Writes small JSON responses directly, with a Content-Length. Writers are cached per thread.</summary>
internal static class JsonReply
{
    /// <summary>Uses minimal escaping, because responses are never embedded in HTML.</summary>
    public static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    [ThreadStatic]
    private static Utf8JsonWriter? kept;

    /// <summary>Responds with the output of <paramref name="write"/>, which must be synchronous.</summary>
    public static Task SendAsync<TState>(HttpContext context, int status, in TState state, JsonReplyBody<TState> write)
    {
        HttpResponse response = context.Response;
        response.StatusCode = status;
        response.ContentType = "application/json";

        Utf8JsonWriter json = kept ?? new Utf8JsonWriter(response.BodyWriter, WriterOptions);
        kept = null;
        json.Reset(response.BodyWriter);
        write(json, state);
        json.Flush();
        response.ContentLength = json.BytesCommitted;
        kept = json;
        return Flush(response, context.RequestAborted);
    }

    /// <summary>Responds with a protobuf message as JSON, or with a problem document.</summary>
    public static Task RespondAsync<T>(
        HttpContext context,
        Result<T> result,
        Func<T, IMessage> toMessage,
        int status = StatusCodes.Status200OK
    )
    {
        if (!result.TryGet(out T? response, out Error error))
        {
            return Problem.WriteAsync(context, error);
        }

        context.Response.Headers.CacheControl = "no-store";
        IMessage message = HiddenNames.Remove(context.RequestServices.GetRequiredService<Authorizer>(), context, toMessage(response));
        return SendAsync(context, status, message, static (json, in message) => MessageJson.Write(json, message));
    }

    private static Task Flush(HttpResponse response, CancellationToken cancellationToken)
    {
        ValueTask<System.IO.Pipelines.FlushResult> flush = response.BodyWriter.FlushAsync(cancellationToken);
        if (flush.IsCompletedSuccessfully)
        {
            _ = flush.Result;
            return Task.CompletedTask;
        }

        return flush.AsTask();
    }
}

internal delegate void JsonReplyBody<TState>(Utf8JsonWriter json, in TState state);
