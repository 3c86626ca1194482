using System.Net;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Security;

/// <summary>Who sends a request: established once for a request, or for all with the same credential on one connection.</summary>
internal sealed record Caller
{
    /// <summary>What a client may call itself, for operators and limits; nothing is allowed because of it.</summary>
    public const string ClientIdHeader = "goqueue-client-id";

    private const int MaxClientId = 100;

    /// <summary>Empty when nobody is asked who they are.</summary>
    public required string User { get; init; }

    /// <summary>That the credential gives.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    public string Tenant { get; init; } = TenantName.Default;

    /// <summary>Between the names that this caller writes and those of the cluster.</summary>
    public TenantNames Names => field ??= TenantNames.Of(Tenant);

    public CredentialKind Credential { get; init; }

    /// <summary>Of the other end of the connection; null where there is none, as in tests.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>What the client calls itself; empty when it does not say.</summary>
    public string ClientId { get; init; } = string.Empty;

    /// <summary>What others are told of who did something: its user, or its address while nobody is asked. Null when it has neither.</summary>
    public string? Author => User.Length > 0 ? User : Address?.ToString();

    /// <summary>For the quotas of what it makes.</summary>
    public Creator Creator => Creator.Of(User, ClientId.Length > 0 ? Names.Enter(ClientId) : string.Empty);

    /// <summary>Of an API key that the cluster keeps: it may be revoked, or expire sooner, while the caller is connected. Null for other credentials.</summary>
    public string? KeyId { get; init; }

    /// <summary>Null for other credentials.</summary>
    public VerifiedToken? Token { get; init; }

    /// <summary>When the client certificate of the connection expires, whichever credential is used; null without one.</summary>
    public DateTimeOffset? CertificateExpires { get; init; }

    /// <summary>The cache of <see cref="CredentialCheck"/>.</summary>
    public CredentialStatus? Status { get; set; }

    /// <summary>While authentication is off everybody is this one and may do everything.</summary>
    public static Caller Anonymous(HttpContext http) => new()
    {
        User = string.Empty,
        Address = AddressOf(http),
        ClientId = ClientIdOf(http),
        CertificateExpires = CertificateExpiryOf(http),
    };

    /// <summary>Whoever has shown to have this key.</summary>
    public static Caller Of(AccessKey key, HttpContext http) => new()
    {
        User = key.User,
        Roles = key.Roles,
        Tenant = key.Tenant,
        Credential = CredentialKind.Key,
        KeyId = key.Id,
        Address = AddressOf(http),
        ClientId = ClientIdOf(http),
        CertificateExpires = CertificateExpiryOf(http),
    };

    /// <summary>The client certificate that the listener verified.</summary>
    public static X509Certificate2? CertificateOf(HttpContext http) => http.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;

    public static DateTimeOffset? CertificateExpiryOf(HttpContext http) => CertificateOf(http)?.NotAfter.ToUniversalTime();

    public static IPAddress? AddressOf(HttpContext http) =>
        http.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : http.Connection.RemoteIpAddress;

    /// <summary>Printable ASCII only, whatever was sent: it is shown in logs and lists.</summary>
    public static string ClientIdOf(HttpContext http)
    {
        string said = http.Request.Headers[ClientIdHeader] is { Count: > 0 } named ? named.ToString() : http.Request.Headers.UserAgent.ToString();
        return said.Length is 0 or > MaxClientId || said.AsSpan().IndexOfAnyExceptInRange('!', '~') >= 0 ? string.Empty : said;
    }

    public override string ToString() => User.Length == 0 ? "anonymous" : Tenant == TenantName.Default ? $"user {User}" : $"user {User} of tenant {Tenant}";
}

/// <summary>How a caller proved who it is.</summary>
internal enum CredentialKind
{
    /// <summary>Not at all: authentication is off.</summary>
    None,
    Key,
    Token,
    Certificate,

    /// <summary>Nobody asked: a node of the cluster did it by itself.</summary>
    Node,
}

internal static class CallerExtensions
{
    /// <summary>Who sends this request.</summary>
    public static Caller Caller(this HttpContext http)
    {
        if (http.Features.Get<Caller>() is { } known)
        {
            return known;
        }

        Caller anonymous = Security.Caller.Anonymous(http);
        http.Features.Set(anonymous);
        return anonymous;
    }
}
