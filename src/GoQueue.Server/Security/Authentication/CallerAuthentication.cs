using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Identifies the caller of a request by an API key, a token, or the client certificate that the listener verified. The result is cached
/// on the connection for as long as <see cref="CredentialCheck"/> accepts it.
/// </summary>
/// <param name="keys">Null while authentication is disabled.</param>
/// <param name="tokens">Null if no issuer is configured.</param>
internal sealed class CallerAuthentication(
    KeyAuthentication? keys,
    TokenAuthentication? tokens,
    CredentialCheck credentials,
    IMetadataView metadata,
    TimeProvider time
)
{
    /// <summary>Sets the caller of the request. Codes: Unauthenticated, MetadataUnavailable (the issuer is unreachable).</summary>
    public async ValueTask<Error?> EstablishAsync(HttpContext http)
    {
        string header = http.Request.Headers.Authorization.ToString();
        ClientConnection? connection = http.Features.Get<ClientConnection>();
        if (connection?.Known is { } known && known.Header == header && credentials.CheckLocally(known.Caller) is null)
        {
            http.Features.Set(
                connection.IsProxy
                    ? known.Caller with
                    {
                        Address = Caller.AddressOf(http),
                        ClientId = Caller.ClientIdOf(http),
                    }
                    : known.Caller
            );
            return null;
        }

        if (!(await IdentifyAsync(header, http)).TryGet(out Caller? caller, out Error error))
        {
            return error;
        }

        if (credentials.CheckLocally(caller) is { } ended)
        {
            return ended;
        }

        http.Features.Set(caller);
        connection?.Known = new KnownCaller(header, caller);
        return null;
    }

    /// <summary>The keys that have not expired, for SCRAM, which does not send a key id.</summary>
    public IEnumerable<AccessKey> KeysInForce()
    {
        UnixMillis now = UnixMillis.From(time);
        return metadata.Image.Access.Keys.Where(key => !key.IsExpired(now));
    }

    private async ValueTask<Result<Caller>> IdentifyAsync(string header, HttpContext http)
    {
        if (header.Length == 0)
        {
            return Caller.CertificateOf(http) is { } certificate
                ? CallerOf(certificate, http)
                : Unauthenticated(
                    "the request has no credential; send an API key or a token in 'Authorization: Bearer', or a client certificate"
                );
        }

        if (keys is not null && KeyAuthentication.KeyIn(header) is { Length: > 0 } key)
        {
            return keys.Authenticate(key, http);
        }

        if (tokens is null)
        {
            return Unauthenticated(
                "the Authorization header contains no API key, and token authentication is not configured (auth.jwt-issuer)"
            );
        }

        return
            AuthenticationHeaderValue.TryParse(header, out AuthenticationHeaderValue? parsed)
            && parsed.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
            && parsed.Parameter is { } token
            ? await tokens.AuthenticateAsync(token, http)
            : Unauthenticated("the Authorization header contains neither an API key nor a bearer token");
    }

    /// <summary>The identity of the key that is registered for the common name. Without such a key, the common name is the user.</summary>
    private Result<Caller> CallerOf(X509Certificate2 certificate, HttpContext http)
    {
        string name = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) is { Length: > 0 } common
            ? common
            : certificate.Subject;
        if (name.Any(char.IsControl))
        {
            return Unauthenticated("the name in the client certificate contains a control character");
        }

        Caller caller = metadata.Image.Access.OfCertificate(name) is { } key
            ? Caller.Of(key, http)
            : Caller.Anonymous(http) with
            {
                User = name,
            };
        return caller with { Credential = CredentialKind.Certificate };
    }

    private static Error Unauthenticated(string detail) => new(ErrorCode.Unauthenticated, detail);
}

/// <summary>The most recent successful authentication on a connection.</summary>
/// <param name="Header">The credential; empty for a client certificate.</param>
internal sealed record KnownCaller(string Header, Caller Caller);
