using System.Net.Http.Headers;
using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Security.Authentication;

/// <summary>Verifies API keys: <c>Authorization: Bearer gqk_...</c>, or the Basic password, which schema registry clients send.</summary>
internal sealed class KeyAuthentication(IMetadataView metadata, AdminKey adminKey)
{
    /// <summary>The API key in a Bearer or Basic header; empty if there is none.</summary>
    public static string KeyIn(string? authorization)
    {
        if (
            !AuthenticationHeaderValue.TryParse(authorization, out AuthenticationHeaderValue? header)
            || header.Parameter is not { } credential
        )
        {
            return string.Empty;
        }

        if (header.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            return credential.StartsWith(ApiKey.Prefix, StringComparison.Ordinal) ? credential : string.Empty;
        }

        Span<byte> decoded = stackalloc byte[256];
        if (
            !header.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(credential, decoded, out int length)
        )
        {
            return string.Empty;
        }

        return Encoding.UTF8.GetString(decoded[..length]).Split(':', 2) is [_, var password] ? password : string.Empty;
    }

    /// <summary>Verifies the secret. <see cref="CredentialCheck"/> checks the expiry. Code: Unauthenticated.</summary>
    public Result<Caller> Authenticate(string text, HttpContext http)
    {
        if (!ApiKey.TryParse(text, out ApiKey? key))
        {
            return new Error(ErrorCode.Unauthenticated, $"the API key is malformed: expected {ApiKey.Prefix} followed by 56 characters");
        }

        // An unknown id is rejected faster than a wrong secret. That reveals nothing, because ids are public.
        if (!metadata.Image.Access.TryGetKey(key!.Id, out AccessKey? stored) && adminKey.Stored.Id == key.Id)
        {
            stored = adminKey.Stored;
        }

        if (stored is null || !key.Matches(stored))
        {
            return new Error(ErrorCode.Unauthenticated, "the API key is unknown to this cluster or was revoked");
        }

        Caller caller = Caller.Of(stored, http);
        return ReferenceEquals(stored, adminKey.Stored) ? caller with { KeyId = null } : caller;
    }
}
