using System.Net;
using System.Security.Authentication;
using Amazon.Runtime;

namespace GoQueue.ObjectStores.S3;

/// <summary>Explains a failed request and names the setting to check.</summary>
internal static class S3Failures
{
    public static string Explain(Exception failure) =>
        failure switch
        {
            AmazonServiceException { StatusCode: >= HttpStatusCode.Ambiguous } response =>
                $"{Advice(response)} (HTTP {(int)response.StatusCode} {response.ErrorCode})",
            AuthenticationException =>
                $"the TLS handshake failed; check the scheme of tiering.endpoint and the server's CA ({failure.Message})",
            HttpRequestException { InnerException: not AuthenticationException } =>
                $"the connection failed; check tiering.endpoint and the network ({failure.Message})",
            { InnerException: { } cause } => Explain(cause),
            _ => failure.Message,
        };

    // The server's own message is omitted, because it can quote the access key id or the session token.
    private static string Advice(AmazonServiceException response) =>
        (response.ErrorCode, (int)response.StatusCode) switch
        {
            ("NoSuchBucket", _) => "the bucket does not exist; create it or correct the URL",
            ("InvalidAccessKeyId", _) => "the server does not know the access key id",
            ("SignatureDoesNotMatch", _) => "the secret access key is wrong",
            ("ExpiredToken" or "InvalidToken" or "TokenRefreshRequired", _) =>
                "the session token is expired or invalid; renew the credentials",
            ("RequestTimeTooSkewed", _) => "the clocks of this node and the server differ too much",
            ("AuthorizationHeaderMalformed" or "IllegalLocationConstraintException", _) or (_, 301) =>
                "the bucket is in another region; set tiering.region",
            ("InvalidObjectState", _) => "the object is archived; restore it and remove the bucket's lifecycle rule",
            ("BadDigest", _) => "the upload was corrupted in transit",
            (_, 401 or 403) => "access is denied; the credentials need s3:PutObject, s3:GetObject, s3:DeleteObject and s3:ListBucket",
            (_, 429 or 503) => "the server is throttling requests or is overloaded",
            (_, 404 or 405) => "the server does not respond like S3; check tiering.endpoint and tiering.path-style",
            _ => "the server rejected the request",
        };
}
