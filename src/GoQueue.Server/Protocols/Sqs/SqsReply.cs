using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Server.Security;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Protocols.Sqs;

/// <summary>The headers and errors of SQS responses, in the protocol of the request.</summary>
internal static class SqsReply
{
    private const string RequestIdHeader = "x-amzn-RequestId";

    /// <summary>Sets the headers that every response has, and returns the request id.</summary>
    public static string Begin(HttpContext http)
    {
        IHeaderDictionary headers = http.Response.Headers;
        if (!headers.TryGetValue(RequestIdHeader, out StringValues id))
        {
            headers[RequestIdHeader] = id = Guid.NewGuid().ToString();
            headers.ContentType = IsQueryJson(http) ? QueryJson.MediaType : SqsListener.ContentTypeOf(IsJson(http));
            headers.XContentTypeOptions = "nosniff";
        }

        return id.ToString();
    }

    public static async Task WriteErrorAsync(HttpContext http, SqsErrorCode code, string message)
    {
        if (http.Response.HasStarted)
        {
            http.Abort();
            return;
        }

        using PooledBytes body = new(512);
        string visible = http.HidePendingMessage(message);
        string text = Secrets.Redact(http.Features.Get<Caller>()?.Names.ToExternalText(visible) ?? visible);
        if (IsQueryJson(http) && code != SqsErrorCode.UnknownOperation)
        {
            QueryJson.WriteError(body, code, text, Begin(http));
        }
        else
        {
            SqsListener.WriteError(body, IsJson(http), code, text, Begin(http));
            http.Response.ContentType = SqsListener.ContentTypeOf(IsJson(http));
        }

        http.Response.StatusCode = code.Status;
        http.Response.ContentLength = body.Length;
        if (IsJson(http))
        {
            http.Response.Headers["x-amzn-query-error"] = code.QueryError;
        }

        await http.Response.BodyWriter.WriteAsync(body.Memory, CancellationToken.None);
    }

    /// <summary>A list of media types gets XML, because some HTTP libraries send a list with JSON by default.</summary>
    public static bool IsQueryJson(HttpContext http) => !IsJson(http) && http.Request.Headers.Accept == QueryJson.MediaType;

    private static bool IsJson(HttpContext http) => http.Request.Headers.ContainsKey(SqsRequest.TargetHeader);
}
