using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security;
using GoQueue.Sqs.Serving;

namespace GoQueue.Server.Api.Sqs;

/// <summary>Gives one SQS request the ACLs, tenants and quotas of the other listeners.</summary>
internal sealed class SqsCaller(
    HttpContext http,
    RestContext rest,
    PollEndpoint polls,
    SqsOptions options,
    SenderProofs senders,
    BodyMemory memory
) : ISqsCaller
{
    /// <summary>The leases that must be released if the response cannot be sent.</summary>
    public (string Group, PollResult Polled)? Leased { get; private set; }

    public string User => http.Caller().User;

    public string Address => GroupMapping.HostOf(http);

    public string Endpoint =>
        options.Advertised is { } advertised
            ? $"{Scheme}://{new HostString(advertised.Host, advertised.Port > 0 ? advertised.Port : http.Connection.LocalPort)}"
            : $"{Scheme}://{(http.Request.Host.HasValue ? http.Request.Host : new HostString($"{http.Connection.LocalIpAddress}", http.Connection.LocalPort))}";

    public string? TraceHeader => http.Request.Headers["X-Amzn-Trace-Id"];

    public string? InvocationId => http.Request.Headers["amz-sdk-invocation-id"] is [{ Length: > 0 } id] ? id : null;

    public bool IsFirstAttempt =>
        http.Request.Headers["amz-sdk-request"].ToString().Split(';', StringSplitOptions.TrimEntries).Contains("attempt=1");

    public bool HasEncryptedDisks => options.HasEncryptedDisks;

    public bool IsSecure =>
        http.Request.IsHttps
        || (
            http.Features.Get<ClientConnection>() is { IsProxy: true }
            && http.Request.Headers.GetCommaSeparatedValues("X-Forwarded-Proto") is [_, ..] schemes
            && Array.TrueForAll(schemes, static scheme => scheme.Equals(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase))
        );

    public Creator Creator => rest.Access.CreatorOf(http);

    public CancellationToken Gone => http.RequestAborted;

    /// <summary>The header of a proxy that terminates TLS needs no trust, because it affects only the URLs in this response.</summary>
    private string Scheme => http.Request.Headers["X-Forwarded-Proto"] == Uri.UriSchemeHttps ? Uri.UriSchemeHttps : http.Request.Scheme;

    public string? ProveSender(ReadOnlySpan<byte> body) => senders.Create(User, body);

    public bool IsSender(string user, ReadOnlySpan<byte> body, string proof) => senders.IsValid(user, body, proof);

    public string ToInternal(string name) => rest.Access.ToInternal(http, name);

    public string ToExternal(string text) => rest.Access.ToExternalText(http.Caller(), text);

    public bool IsAllowed(AccessActions action, ResourceKind kind, string name) =>
        rest.Access.Decide(http.Caller(), action, kind, name).IsAllowed;

    public Error? Authorize(AccessActions action, ResourceKind kind, string name) => rest.Access.Authorize(http, action, kind, name);

    public Error? AuthorizeCopy(string source, string target) => rest.Access.AuthorizeCopy(http, source, target);

    public Error? AuthorizeLag(string group, string topic) => rest.Access.AuthorizeLag(http, group, [topic]);

    public async ValueTask<Error?> AdmitPublishAsync(long bytes) =>
        rest.Quotas.IsOn
            ? await rest.Quotas.EnterAsync(http, QuotaResource.PublishRate, bytes) ?? rest.Access.CheckCredential(http.Caller())
            : null;

    public IDisposable? TryReserve(long bytes) => memory.TryHold(http.Caller().Tenant, bytes, reserved: http.Request.ContentLength ?? 0);

    public async Task<Result<PollResult>> PollAsync(PollRequest request)
    {
        Result<PollResult> polled = await polls.PollAsync(http, request);
        Leased = polled.IsOk ? (request.Group, polled.Value) : null;
        return polled;
    }
}
