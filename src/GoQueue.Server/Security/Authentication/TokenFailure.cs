using System.Buffers.Text;
using System.Text.Json;
using GoQueue.Server.Configuration;
using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Security.Authentication;

/// <summary>Explains to the client why its token was rejected.</summary>
internal static class TokenFailure
{
    private const int MaxClaimLength = 200;

    /// <summary>Describes the issuer and audience that a token claims to have. Returns null if it is not a readable token.</summary>
    public static string? DescribeOrigin(string token, TokenOptions options)
    {
        try
        {
            if (
                token.Split('.', 4) is not [_, string payload, _]
                || JsonElement.Parse(Base64Url.DecodeFromChars(payload)) is not { ValueKind: JsonValueKind.Object } claims
            )
            {
                return null;
            }

            string issuer = claims.TryGetProperty("iss", out JsonElement claim) ? claim.ToString() : string.Empty;
            string audience = string.Join(", ", TokenClaims.AudiencesOf(claims, options));
            return $"the token has the issuer '{Printable(issuer)}' and the audience '{Printable(audience)}'";
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException or InvalidOperationException)
        {
            return null;
        }

        static string Printable(string text) =>
            string.Concat(text.Take(MaxClaimLength).Select(static one => one is >= ' ' and <= '~' ? one : '?'));
    }

    public static string Describe(Exception? failure, TokenOptions options) =>
        failure switch
        {
            SecurityTokenExpiredException expired => $"the token expired at {expired.Expires:u}; request a new token",
            SecurityTokenNotYetValidException early => $"the token is not valid before {early.NotBefore:u}; check the clocks",
            SecurityTokenInvalidIssuerException => $"the token was not issued by {options.Issuer}",
            SecurityTokenInvalidAlgorithmException =>
                "the signing algorithm is not supported; use RS256, PS256, ES256 or their 384 and 512 variants",
            SecurityTokenSignatureKeyNotFoundException => "the token is signed with a key that the issuer does not publish",
            SecurityTokenInvalidSignatureException => "the token signature is invalid",
            SecurityTokenNoExpirationException => "the token has no expiration time (exp), which is required",
            _ => "the Authorization header contains neither an API key nor a well-formed token",
        };
}
