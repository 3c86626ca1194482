using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using GoQueue.Core;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Platform;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Kafka;

/// <summary>
/// Adapts a Kafka client to a synthetic HTTP context, so that it shares API keys, ACLs and auditing with the other listeners. Not
/// thread-safe.
/// </summary>
internal sealed class KafkaCaller : IKafkaClient
{
    /// <summary>The capacity of the authorization cache, which reduces a check to one lookup.</summary>
    private const int MaxAllowed = 10_000;

    private readonly HttpContext http = new DefaultHttpContext();
    private readonly ConnectionContext connection;
    private readonly Authorizer authorizer;
    private readonly AccessMiddleware access;
    private readonly CallerAuthentication authentication;
    private readonly QuotaGate quotas;
    private readonly AuditLog audit;
    private readonly RequestMemory requests;
    private readonly ResponseMemory responses;
    private readonly CredentialCheck credentials;
    private readonly HashSet<(AccessActions Action, AclOperation Operation, ResourceKind Kind, string Name)> allowed = [];
    private AccessPolicy? seen;
    private bool isAuthenticated;
    private Caller? principal; // of the first SASL authentication
    private string? clientId;
    private bool hasProduced;
    private ScramLogin? scram; // set while a SCRAM exchange is in progress

    public KafkaCaller(
        ConnectionContext connection,
        Authorizer authorizer,
        AccessMiddleware access,
        CallerAuthentication authentication,
        CredentialCheck credentials,
        QuotaGate quotas,
        AuditLog audit,
        RequestMemory requests,
        ResponseMemory responses
    )
    {
        this.connection = connection;
        this.authorizer = authorizer;
        this.access = access;
        this.authentication = authentication;
        this.quotas = quotas;
        this.audit = audit;
        this.requests = requests;
        this.responses = responses;
        this.credentials = credentials;
        Open = connection.Features.Get<ClientConnection>();
        http.Features.Set(Open);
        http.Features.Set(connection.Features.Get<ITlsConnectionFeature>());
        http.Connection.RemoteIpAddress = (connection.RemoteEndPoint as IPEndPoint)?.Address;
    }

    public string Address => connection.RemoteEndPoint?.ToString() ?? "a client";

    public string ClientId => clientId ?? string.Empty;

    public bool IsExternal { get; init; }

    public string Software { get; set; } = string.Empty;

    public bool MustLogIn => authorizer.IsOn && !isAuthenticated;

    public TimeSpan? SessionLifetime => isAuthenticated ? credentials.LifetimeOf(http.Caller()) : null;

    public bool HasSessionEnded => credentials.Check(http.Caller()) is not null;

    public Error? CheckSession()
    {
        Error? rejection = credentials.Check(http.Caller());
        if (rejection is { Code: ErrorCode.Unauthenticated } ended)
        {
            access.CountFailure(http, ended);
        }

        return rejection;
    }

    public ValueTask<Error?> ConfirmSessionAsync(CancellationToken cancellationToken) => access.ConfirmAsync(http, cancellationToken);

    public void AcknowledgeReceived()
    {
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket)
        {
            return;
        }

        try
        {
            Networking.AcknowledgeReceived(socket);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The reader reports the closed socket.
        }
    }

    private ClientConnection? Open { get; }

    /// <summary>Authenticates the client by the certificate that the listener verified.</summary>
    public async ValueTask AuthenticateByCertificateAsync()
    {
        if (authorizer.IsOn && connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is not null)
        {
            await EstablishAsync(string.Empty, connection.ConnectionClosed);
        }
    }

    public async ValueTask<Error?> LogInAsync(string user, string password, CancellationToken cancellationToken)
    {
        if (!authorizer.IsOn)
        {
            return null; // authentication is off, so any credential is accepted
        }

        string pair = $"{user.Replace(":", string.Empty, StringComparison.Ordinal)}:{password}";
        Error? rejection = await EstablishAsync($"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(pair))}", cancellationToken);
        return rejection is null || ApiKey.TryParse(password, out _)
            ? rejection
            : new Error(ErrorCode.Unauthenticated, $"the password is not an API key: expected {ApiKey.Prefix} followed by 56 characters");
    }

    public async ValueTask<Error?> LogInAsync(string token, CancellationToken cancellationToken) =>
        authorizer.IsOn ? await EstablishAsync($"Bearer {token}", cancellationToken) : null;

    public async ValueTask<Result<string>> ContinueScramAsync(bool isLong, string message, CancellationToken cancellationToken)
    {
        if (!authorizer.IsOn)
        {
            return new Error(
                ErrorCode.Unauthenticated,
                "SCRAM is unavailable because authentication is disabled (auth.enabled); use security.protocol=PLAINTEXT or SSL"
            );
        }

        AccessKey? key = null;
        (ScramLogin? begun, scram) = (scram, null);
        ScramLogin login = begun ?? new ScramLogin(isLong ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256);
        Result<string> response = begun is null
            ? login.Begin(message, authentication.KeysInForce())
            : login.Finish(message, authentication.KeysInForce(), out key);
        if (!response.IsOk)
        {
            SetCaller(null);
            await access.FailedAsync(http, response.Error);
        }
        else if (key is null)
        {
            scram = login;
        }
        else if (BeginSession(Caller.Of(key, http)) is { } rejection)
        {
            return rejection;
        }

        return response;
    }

    public Creator Creator => authorizer.CreatorOf(http);

    public MemberOwner MemberOwner => http.Caller().MemberOwner;

    public Error? AuthorizeMember(GroupImage group, string id, MemberUse use) => authorizer.AuthorizeMember(http, group, id, use);

    public ProducerId IssueProducer(ProducerId allocated) => authorizer.IssueProducer(http, allocated);

    public Error? AuthorizeProducer(ProducerId producer) => authorizer.AuthorizeProducer(http.Caller(), producer);

    public bool HidesLag(string group, string topic) => authorizer.HidesLag(http.Caller(), group, topic);

    public string ToInternal(string name) => authorizer.ToInternal(http, name);

    public string ToExternal(string name) => http.ToExternal(name);

    public string ToExternalText(string text) => authorizer.ToExternalText(http.Caller(), text);

    public Error? Authorize(AccessActions action, ResourceKind kind, string name = "") =>
        Authorize(action, action.ToOperation(), kind, name);

    public Error? Authorize(AclOperation operation, ResourceKind kind, string name = "") =>
        Authorize(operation.ToAction(), operation, kind, name);

    public Error? Authorize(AccessActions action, AclOperation operation, ResourceKind kind, string name)
    {
        if (http.Features.Get<AuditTrail>() is not null)
        {
            return authorizer.Authorize(http, action, kind, name, new(operation));
        }

        AccessPolicy now = authorizer.Policy;
        if (!ReferenceEquals(seen, now))
        {
            seen = now;
            allowed.Clear();
        }

        if (allowed.Contains((action, operation, kind, name)))
        {
            return null;
        }

        Error? rejection = authorizer.Authorize(http, action, kind, name, new(operation)); // denials are not cached, so each is counted
        if (rejection is null && allowed.Count < MaxAllowed)
        {
            allowed.Add((action, operation, kind, name));
        }

        return rejection;
    }

    public bool IsVisible(ResourceKind kind, string name) => IsAllowed(AclOperation.Describe, kind, name);

    public bool IsTopicDenied(string topic) => authorizer.IsHiddenByDenyRule(http.Caller(), ResourceKind.Topic, topic);

    public bool RejectsByDenyRule(AccessActions action, IEnumerable<string> topics) => authorizer.RejectsByDenyRule(http, action, topics);

    public bool IsAllowed(AclOperation operation, ResourceKind kind, string name) =>
        authorizer.Allows(http.Caller(), operation.ToAction(), kind, name, new(operation));

    public Error? AuthorizeSecurityAdmin(AclOperation operation) =>
        authorizer.Authorize(http, operation.ToAction(), ResourceKind.Cluster, string.Empty, new(operation) { IsKafkaOnly = true });

    public bool IsAdmin => !authorizer.IsOn || authorizer.Policy.IsAdmin(http.Caller().User, http.Caller().Roles, http.Caller().Tenant);

    public TimeSpan AuditDebt => access.AuditDebtOf(http);

    public void AuditChange(string change) => http.Features.Get<AuditTrail>()?.Add(change);

    public async ValueTask<Error?> AdmitAsync(string? clientId, CancellationToken cancellationToken)
    {
        if (!quotas.IsOn)
        {
            return null;
        }

        SetClientId(clientId);
        if (await quotas.ConnectAsync(http) is { } exceeded)
        {
            return exceeded;
        }

        await quotas.WaitBrieflyAsync(http, QuotaResource.RequestRate, cancellationToken);
        await quotas.SpendAsync(http, QuotaResource.RequestRate, 1, cancellationToken);
        return null;
    }

    public int MaxFetchBytes => quotas.LimitRead(http, responses.MaxReadBytes);

    public bool TryHoldRequest(long bytes, out IDisposable? hold) => requests.TryHold(http, bytes, Disconnect, out hold);

    public bool TryHoldResponse(long bytes, out IDisposable? hold) => responses.TryHold(http, bytes, Disconnect, out hold, shares: 2);

    public bool HasRoomForResponse() => responses.HasRoom(http, 0);

    public IPublishShare Share => quotas.ShareOf(http);

    public async ValueTask<TimeSpan> CountAsync(QuotaResource rate, long bytes, CancellationToken cancellationToken)
    {
        // A producer could otherwise avoid its pause with a new connection.
        if (rate == QuotaResource.PublishRate && !hasProduced)
        {
            hasProduced = true;
            await quotas.WaitBrieflyAsync(http, rate, cancellationToken);
        }

        return await quotas.SpendAsync(http, rate, bytes, cancellationToken);
    }

    public void Begin(string? clientId, string? act)
    {
        SetClientId(clientId);
        access.CountAnonymousConnection(http);
        if (act is not null)
        {
            http.Request.Method = $"Kafka {act}";
            http.Features.Set(new AuditTrail());
        }

        Open?.RequestBegan(http);
    }

    public ValueTask AuditAsync(string operation, ResourceKind kind, string name, string result)
    {
        AuditTrail trail = new();
        trail.Add(kind, name);
        return audit.RecordAsync(http.Caller(), $"Kafka {operation}", trail, result);
    }

    public void AuditFrequent(string operation, string resource, string result) =>
        audit.RecordAggregated(http.Caller(), $"Kafka {operation}", resource, result);

    public async ValueTask EndAsync(string result)
    {
        Open?.RequestEnded(http);
        if (http.Features.Get<AuditTrail>() is not null)
        {
            await access.EndedAsync(http, result);
            http.Features.Set<AuditTrail>(null);
        }
    }

    private static void Disconnect(HttpContext client) => client.Features.Get<ClientConnection>()?.Close();

    private void SetClientId(string? clientId)
    {
        if (clientId == this.clientId)
        {
            return;
        }

        this.clientId = clientId;
        string shown = string.Concat((clientId ?? string.Empty).Select(static c => c is > ' ' and <= '~' ? c : '?'));
        http.Request.Headers.UserAgent = shown;
        http.Request.Headers[Caller.ClientIdHeader] = shown;
        http.Features.Set(http.Caller() with { ClientId = Caller.ClientIdOf(http) });
    }

    /// <param name="header">Empty to authenticate by the client certificate.</param>
    private async ValueTask<Error?> EstablishAsync(string header, CancellationToken cancellationToken)
    {
        DefaultHttpContext login = new() { RequestAborted = cancellationToken };
        login.Connection.RemoteIpAddress = http.Connection.RemoteIpAddress;
        login.Features.Set(http.Features.Get<ITlsConnectionFeature>());
        login.Request.Headers.Authorization = header;
        if (await access.AuthenticateAsync(login) is { } rejection)
        {
            SetCaller(null);
            return rejection;
        }

        if (header.Length > 0)
        {
            return BeginSession(login.Caller());
        }

        SetCaller(login.Caller()); // SASL can still replace this identity
        return null;
    }

    /// <summary>Re-authentication must keep the principal: the connection holds its transactions, leases and prefetched records.</summary>
    private Error? BeginSession(Caller caller)
    {
        principal ??= caller;
        if (principal.User == caller.User && principal.Tenant == caller.Tenant)
        {
            SetCaller(caller);
            return null;
        }

        SetCaller(null);
        Error changed = new(ErrorCode.Unauthenticated, $"re-authentication cannot change the principal from {principal} to {caller}");
        access.CountFailure(http, changed);
        return changed;
    }

    private void SetCaller(Caller? caller)
    {
        isAuthenticated = caller is not null;
        http.Features.Set(caller is null ? null : caller with { ClientId = http.Caller().ClientId });
        allowed.Clear();
        seen = null;
        if (access.CheckConnectionShare(http) is not null)
        {
            Open?.Close(); // clients reconnect, whereas a SASL error would be fatal
        }
    }
}
