using GoQueue.Server.Configuration;
using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Security.Authentication;

/// <summary>Explains to the client why its token was rejected.</summary>
internal static class TokenFailure
{
    public static string Describe(Exception? failure, TokenOptions options) =>
        failure switch
        {
            SecurityTokenExpiredException expired => $"the token expired at {expired.Expires:u}; request a new token",
            SecurityTokenNotYetValidException early => $"the token is not valid before {early.NotBefore:u}; check the clocks",
            SecurityTokenInvalidIssuerException => $"the token was not issued by {options.Issuer}",
            SecurityTokenInvalidAudienceException => $"the token's audience does not include {options.Audience}",
            SecurityTokenInvalidAlgorithmException =>
                "the signing algorithm is not supported; use RS256, PS256, ES256 or their 384 and 512 variants",
            SecurityTokenSignatureKeyNotFoundException => "the token is signed with a key that the issuer does not publish",
            SecurityTokenInvalidSignatureException => "the token signature is invalid",
            SecurityTokenNoExpirationException => "the token has no expiration time (exp), which is required",
            _ => "the Authorization header contains neither an API key nor a well-formed token",
        };
}
