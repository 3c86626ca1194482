using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Decides whether the credential of an authenticated caller is still valid. Every interface calls it for each request, for each stream
/// message and after each wait. The result is cached on the caller until the keys, tenants or signing keys change, so a check costs three
/// reference comparisons and at most two clock reads. Thread-safe.
/// </summary>
/// <param name="issuer">Null if no issuer is configured.</param>
internal sealed class CredentialCheck(
    AccessOptions options,
    IssuerKeys? issuer,
    AccessFreshness freshness,
    IMetadataView metadata,
    TimeProvider time
)
{
    private readonly TimeSpan clockSkew = options.Tokens?.ClockSkew ?? TimeSpan.Zero;

    /// <summary>Null while the credential is known to be valid. Codes: Unauthenticated, ShuttingDown.</summary>
    public Error? Check(Caller caller) => CheckLocally(caller) ?? CheckFreshness(caller);

    /// <summary>The node's own admin key is exempt, because the cluster cannot revoke it. Code: ShuttingDown.</summary>
    public Error? CheckFreshness(Caller caller) =>
        caller is { Credential: CredentialKind.None } or { Credential: CredentialKind.Key, KeyId: null } ? null : freshness.Check();

    /// <summary>Null if the credential is valid according to this node's metadata, however old that is. Code: Unauthenticated.</summary>
    public Error? CheckLocally(Caller caller)
    {
        if (CheckCertificate(caller.CertificateExpires) is { } expired)
        {
            return expired;
        }

        return caller.Credential != CredentialKind.None && StatusOf(caller) is { End: { } end } status && end <= time.GetUtcNow()
            ? new Error(ErrorCode.Unauthenticated, status.Reason)
            : null;
    }

    /// <summary>TLS verifies a certificate only during the handshake, and a connection can outlive it. Code: Unauthenticated.</summary>
    public Error? CheckCertificate(DateTimeOffset? expires) =>
        expires is { } end && end <= time.GetUtcNow()
            ? new Error(ErrorCode.Unauthenticated, $"the client certificate expired at {end:u}; reconnect with a renewed certificate")
            : null;

    /// <summary>The time until the client has to present a new key or token; null if its credential does not expire.</summary>
    public TimeSpan? LifetimeOf(Caller caller)
    {
        DateTimeOffset now = time.GetUtcNow();
        return (caller.Token?.Expires > now ? caller.Token.Expires : StatusOf(caller).End) - now; // the clock skew stays as a grace period
    }

    private CredentialStatus StatusOf(Caller caller)
    {
        MetadataImage image = metadata.Image;
        SigningKeySet? signingKeys = issuer?.Current;
        if (
            caller.Status is { } cached
            && ReferenceEquals(cached.Access, image.Access)
            && ReferenceEquals(cached.Tenants, image.Tenants)
            && ReferenceEquals(cached.SigningKeys, signingKeys)
        )
        {
            return cached;
        }

        (DateTimeOffset? end, string reason) = FindEnd(caller, image, signingKeys);
        return caller.Status = new CredentialStatus(image.Access, image.Tenants, signingKeys, end, reason);
    }

    private (DateTimeOffset? End, string Reason) FindEnd(Caller caller, MetadataImage image, SigningKeySet? signingKeys)
    {
        if (!image.Tenants.Contains(caller.Tenant))
        {
            return (DateTimeOffset.MinValue, $"tenant '{caller.Tenant}' does not exist");
        }

        // ACLs could not distinguish this user from the user of that tenant, so a deny ACL would have no effect.
        if (caller.Tenant == TenantName.Default && image.Tenants.OwnerOf(caller.User) is var other && other != TenantName.Default)
        {
            return (DateTimeOffset.MinValue, $"the user name '{caller.User}' is reserved for a user of tenant {other}; use another name");
        }

        if (caller.Token is { } token)
        {
            return signingKeys?.Contains(token.SigningKey) == true
                ? (token.Expires + clockSkew, $"the token expired at {token.Expires:u}; request a new token")
                : (DateTimeOffset.MinValue, "the issuer has withdrawn the key that signed the token; request a new token");
        }

        if (caller.KeyId is { } id)
        {
            return !image.Access.TryGetKey(id, out AccessKey? key) ? (DateTimeOffset.MinValue, $"API key {id} was revoked")
                : key.Expires.IsNone ? (null, string.Empty)
                : (DateTimeOffset.FromUnixTimeMilliseconds(key.Expires.Value), $"API key {id} has expired; ask an admin for a new key");
        }

        return caller.Credential == CredentialKind.Certificate && image.Access.OfCertificate(caller.User) is not null
            ? (DateTimeOffset.MinValue, "the client certificate is now mapped to another identity; reconnect")
            : (null, string.Empty);
    }
}

/// <summary>When and why a credential ends, with the state that this was derived from.</summary>
/// <param name="End">Null if the credential does not expire; in the past if it was revoked.</param>
internal sealed record CredentialStatus(
    AccessRegistry Access,
    TenantRegistry Tenants,
    SigningKeySet? SigningKeys,
    DateTimeOffset? End,
    string Reason
);
