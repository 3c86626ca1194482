using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Serving;

internal sealed partial class SaslAuthenticateRequest
{
    /// <summary>Whether the request had no header, as after SaslHandshake v0. The response then has none either.</summary>
    public bool IsBare { get; private init; }

    public static SaslAuthenticateRequest ReadBare(ReadOnlySequence<byte> token) => new() { Token = token.ToArray(), IsBare = true };
}

/// <summary>
/// The SASL state of a connection. Supports PLAIN (RFC 4616) and SCRAM (RFC 5802) with an API key as the password, and OAUTHBEARER (RFC
/// 7628) with a token. SCRAM does not transmit the key. A further handshake starts a re-authentication (KIP-368), which must use the same
/// mechanism.
/// </summary>
internal sealed class SaslSession(IKafkaClient client)
{
    private const string ScramSha256 = "SCRAM-SHA-256";
    private const string ScramSha512 = "SCRAM-SHA-512";
    private const string Plain = "PLAIN";
    private const string OAuthBearer = "OAUTHBEARER";
    private const char FieldEnd = '\u0001';
    private const string TokenField = "auth=Bearer ";

    private static readonly string[] Mechanisms = [Plain, ScramSha256, ScramSha512, OAuthBearer];

    private string mechanism = string.Empty;
    private string? sessionMechanism; // null until the first authentication has succeeded
    private bool hasHandshake; // since the last authentication
    private bool isHalfway; // the first of the two SCRAM messages was received

    /// <summary>Whether the next request is a SASL token without a header, as sent after SaslHandshake v0.</summary>
    public bool IsTokenNext { get; private set; }

    /// <summary>Whether authentication failed. The client gets the error, and no further requests are accepted.</summary>
    public bool HasFailed { get; private set; }

    public async ValueTask HandleAsync(KafkaRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        if (request is SaslHandshakeRequest handshake)
        {
            Begin(handshake.Mechanism, to);
            return;
        }

        SaslAuthenticateRequest login = (SaslAuthenticateRequest)request;
        if (sessionMechanism is not null && !hasHandshake)
        {
            const string Why = "the connection is already authenticated; start a re-authentication with SaslHandshake";
            new SaslAuthenticateResponse
            {
                Error = KafkaError.IllegalSaslState,
                Why = Why,
                Token = [],
            }.Write(to);
            return;
        }

        Result<string> response = await ContinueAsync(Encoding.UTF8.GetString(login.Token), cancellationToken);
        isHalfway = mechanism is ScramSha256 or ScramSha512 && response.IsOk && !isHalfway;
        IsTokenNext = login.IsBare && isHalfway;
        HasFailed = !response.IsOk;
        if (HasFailed && ErrorCodes.IsRetriable(response.Error.Code))
        {
            // Clients treat SASL_AUTHENTICATION_FAILED as fatal, but they retry after a disconnect.
            throw new IOException(response.Error.Detail);
        }

        bool isComplete = response.IsOk && !isHalfway;
        if (isComplete)
        {
            (sessionMechanism, hasHandshake) = (mechanism, false);
        }

        if (login.IsBare)
        {
            to.Raw(
                response.TryGet(out string? token, out _)
                    ? token
                    : throw new IOException("authentication failed; this SASL exchange can report a failure only by closing the connection")
            );
            return;
        }

        new SaslAuthenticateResponse
        {
            Error = response.IsOk ? KafkaError.None : KafkaError.SaslAuthenticationFailed,
            Why = response.IsOk ? null : response.Error.Detail,
            Token = response.IsOk ? Encoding.UTF8.GetBytes(response.Value) : [],

            // 0 means that the session does not expire. The upper bound keeps clients that compute in nanoseconds from overflowing.
            LifetimeMillis =
                isComplete && client.SessionLifetime is { } left ? (long)Math.Clamp(left.TotalMilliseconds, 1, int.MaxValue) : 0,
        }.Write(to);
    }

    private async ValueTask<Result<string>> ContinueAsync(string message, CancellationToken cancellationToken)
    {
        if (sessionMechanism is not null && sessionMechanism != mechanism)
        {
            return new Error(
                ErrorCode.Unauthenticated,
                $"re-authentication must use the SASL mechanism of the session, {sessionMechanism}"
            );
        }

        return mechanism is ScramSha256 or ScramSha512
            ? await client.ContinueScramAsync(mechanism == ScramSha512, message, cancellationToken)
            : await LogInAsync(message, cancellationToken);
    }

    private void Begin(string wanted, ResponseWriter to)
    {
        bool isKnown = Mechanisms.Contains(wanted);
        (mechanism, hasHandshake, isHalfway, IsTokenNext) = (wanted, true, false, isKnown && to.Version == 0);
        new SaslHandshakeResponse
        {
            Error = isKnown ? KafkaError.None : KafkaError.UnsupportedSaslMechanism,
            Mechanisms = Mechanisms,
        }.Write(to);
    }

    /// <summary>
    /// Authenticates a PLAIN or OAUTHBEARER message. PLAIN has an ignored authorization identity, the user and the password, separated by
    /// NUL. OAUTHBEARER has an ignored header and fields terminated by 0x01; <c>auth</c> holds the token. Both exchanges end with an empty
    /// message.
    /// </summary>
    private async ValueTask<Result<string>> LogInAsync(string credential, CancellationToken cancellationToken)
    {
        string[] parts = credential.Split('\0');
        string? token = Array.Find(credential.Split(FieldEnd), static field =>
            field.StartsWith(TokenField, StringComparison.OrdinalIgnoreCase)
        );
        Error? rejection =
            mechanism != OAuthBearer && parts.Length == 3 ? await client.LogInAsync(parts[1], parts[2], cancellationToken)
            : mechanism != Plain && token is not null ? await client.LogInAsync(token[TokenField.Length..], cancellationToken)
            : new Error(ErrorCode.Unauthenticated, "malformed SASL message: PLAIN needs a user and a password, OAUTHBEARER a bearer token");
        return rejection is { } failed ? failed : string.Empty;
    }
}
