using System.Buffers.Text;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Security.Authentication;

/// <summary>Verifies JWT bearer tokens: signature, issuer and lifetime. <see cref="TokenClaims"/> checks the other claims.</summary>
internal sealed class TokenAuthentication(TokenOptions options, IssuerKeys issuer, TimeProvider time, ILoggerFactory logging)
{
    /// <summary>Asymmetric only: with a shared secret, every party that verifies tokens could also issue them.</summary>
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary>Any client can send a token, so rejections must not flood the log. The audit log counts all of them.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(1);

    /// <summary>Later expiry times are capped, so that adding the clock skew cannot overflow.</summary>
    private static readonly DateTime LatestExpiry = new(9000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly JsonWebTokenHandler handler = new() { MapInboundClaims = false };
    private readonly ILogger log = logging.CreateLogger("GoQueue.Server.Access");
    private long? loggedAt;

    /// <summary>Codes: Unauthenticated, MetadataUnavailable (the signing key is unknown and the issuer is unreachable).</summary>
    public async ValueTask<Result<Caller>> AuthenticateAsync(string token, HttpContext http)
    {
        Result<Caller> caller = await VerifyAsync(token, http);
        if (caller.Error.Code != ErrorCode.Unauthenticated || TokenFailure.DescribeOrigin(token, options) is not { } origin)
        {
            return caller;
        }

        Error rejection = new(ErrorCode.Unauthenticated, $"{caller.Error.Detail} ({origin})");
        if (loggedAt is not { } last || time.GetElapsedTime(last) >= LogInterval)
        {
            loggedAt = time.GetTimestamp();
            AccessLog.TokenRejected(log, rejection.Detail);
        }

        return rejection;
    }

    private async ValueTask<Result<Caller>> VerifyAsync(string token, HttpContext http)
    {
        TokenValidationResult result = await ValidateAsync(token);
        if (result.Exception is SecurityTokenInvalidSignatureException)
        {
            // The issuer may have rolled its keys over, with a new key id or with the same one.
            bool isCurrent = await issuer.RefreshAsync(http.RequestAborted);
            result = await ValidateAsync(token);
            if (!isCurrent && result.Exception is SecurityTokenSignatureKeyNotFoundException)
            {
                return new Error(
                    ErrorCode.MetadataUnavailable,
                    "the token cannot be verified because the issuer's signing keys are unavailable; retry later"
                );
            }
        }

        if (!result.IsValid || result.SecurityToken is not JsonWebToken verified)
        {
            return new Error(ErrorCode.Unauthenticated, TokenFailure.Describe(result.Exception, options));
        }

        // RFC 7515 requires a verifier to understand every critical extension.
        if (verified.TryGetHeaderValue("crit", out object _))
        {
            return new Error(ErrorCode.Unauthenticated, "the token has a 'crit' header, and the broker supports no critical extension");
        }

        if (!ReadIdentity(verified).TryGet(out TokenIdentity? identity, out Error error))
        {
            return error;
        }

        DateTimeOffset expires = new(verified.ValidTo < LatestExpiry ? verified.ValidTo : LatestExpiry, TimeSpan.Zero);
        return Caller.Anonymous(http) with
        {
            User = identity.User,
            Tenant = identity.Tenant,
            Roles = identity.Roles,
            Credential = CredentialKind.Token,
            Token = new VerifiedToken(expires, SigningKeySet.ThumbprintOf(verified.SigningKey)),
        };
    }

    private Result<TokenIdentity> ReadIdentity(JsonWebToken token)
    {
        try
        {
            return TokenClaims.Read(JsonElement.Parse(Base64Url.DecodeFromChars(token.EncodedPayload)), options);
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException or InvalidOperationException)
        {
            return new Error(ErrorCode.Unauthenticated, "the claims of the token are not valid JSON");
        }
    }

    private Task<TokenValidationResult> ValidateAsync(string token)
    {
        SigningKeySet keys = issuer.Current;
        return handler.ValidateTokenAsync(
            token,
            new TokenValidationParameters
            {
                IssuerSigningKeys = keys.Keys,
                ValidIssuers = [options.Issuer, keys.DiscoveredIssuer ?? options.Issuer],
#pragma warning disable CA5405 // The audience claim is configurable, so TokenClaims checks it.
                AudienceValidator = static (_, _, _) => true,
#pragma warning restore CA5405
                ValidAlgorithms = Algorithms,
                ClockSkew = options.ClockSkew,
                RequireExpirationTime = true,
                RequireSignedTokens = true,
            }
        );
    }
}

/// <summary>The properties by which a verified token can later become invalid.</summary>
/// <param name="Expires">The <c>exp</c> claim.</param>
/// <param name="SigningKey">The thumbprint of the key that signed the token.</param>
internal sealed record VerifiedToken(DateTimeOffset Expires, string SigningKey);
