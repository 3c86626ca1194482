using System.Net.Http.Headers;
using System.Security.Claims;
using System.Text;
using System.Text.Encodings.Web;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Grpc.Services;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace GoQueue.Server.Access;

/// <summary>API keys: <c>Authorization: Bearer gqk_...</c>, or as the password of Basic, which clients of schema registries send.</summary>
internal sealed class KeyHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logging, UrlEncoder encoder, IMetadataView metadata, AdminKey adminKey, TimeProvider time)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logging, encoder)
{
    public const string SchemeName = "Key";

    private const string NotValid = "the API key is not one of this cluster, or it was revoked";

    /// <summary>The key in the header, whatever it is wrapped in; empty when there is none.</summary>
    public static string KeyIn(string? authorization)
    {
        if (!AuthenticationHeaderValue.TryParse(authorization, out AuthenticationHeaderValue? header) || header.Parameter is not { } credential)
        {
            return string.Empty;
        }

        if (header.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            return credential.StartsWith(ApiKey.Prefix, StringComparison.Ordinal) ? credential : string.Empty;
        }

        Span<byte> decoded = stackalloc byte[256];
        return header.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Convert.TryFromBase64String(credential, decoded, out int length)
            ? Encoding.UTF8.GetString(decoded[..length]) is var pair && pair.IndexOf(':') is var colon and >= 0 ? pair[(colon + 1)..] : string.Empty
            : string.Empty;
    }

    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Authenticate());

    private AuthenticateResult Authenticate()
    {
        if (!ApiKey.TryParse(KeyIn(Request.Headers.Authorization), out ApiKey? key))
        {
            return AuthenticateResult.Fail("the Authorization header has no API key; one is gqk_ and 56 characters more");
        }

        // A key that there is not costs a look-up less, which tells nobody anything: ids are public.
        if (!metadata.Image.Access.TryGetKey(key!.Id, out AccessKey? stored) && adminKey.Stored.Id == key.Id)
        {
            stored = adminKey.Stored;
        }

        if (stored is null || !key.Matches(stored))
        {
            return AuthenticateResult.Fail(NotValid);
        }

        if (stored.IsExpired(UnixMillis.From(time)))
        {
            return AuthenticateResult.Fail($"the API key {key.Id} has expired; ask for another one, or rotate it in time");
        }

        Caller caller = Access.Caller.Of(stored, Context);
        Context.Features.Set(ReferenceEquals(stored, adminKey.Stored) ? caller with { KeyId = null } : caller);
        return AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, stored.User)], SchemeName)), SchemeName));
    }
}
