using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Access;

/// <summary>Why a token was not taken, in words that help its owner and say nothing of others.</summary>
internal static class TokenFailure
{
    public static string Describe(Exception? failure, TokenOptions options) => failure switch
    {
        SecurityTokenExpiredException expired => $"the token expired at {expired.Expires:u}; get a new one",
        SecurityTokenNotYetValidException early => $"the token counts from {early.NotBefore:u} on; check the clocks",
        SecurityTokenInvalidIssuerException => $"the token is of another issuer than {options.Issuer}",
        SecurityTokenInvalidAudienceException => $"the token is not meant for {options.Audience}",
        SecurityTokenInvalidAlgorithmException => "the token is signed by an algorithm that is not taken: use RS256, PS256, ES256 or their longer forms",
        SecurityTokenSignatureKeyNotFoundException => "the token is signed with a key that the issuer does not publish",
        SecurityTokenInvalidSignatureException => "the signature of the token does not fit it",
        SecurityTokenNoExpirationException => "the token never expires, and such ones are not taken",
        _ => "the Authorization header has neither an API key nor a token that can be read",
    };
}
