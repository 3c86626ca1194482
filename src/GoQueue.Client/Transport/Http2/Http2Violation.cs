namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// The server or a proxy sent something that this HTTP/2 implementation considers invalid. The connection closes, and later connections use
/// <see cref="HttpClient"/>.
/// </summary>
/// <param name="code">The error code sent to the server (RFC 9113, 7).</param>
/// <param name="detail">What was expected and what was seen.</param>
internal sealed class Http2Violation(Http2Error code, string detail) : IOException($"the server violated the HTTP/2 protocol: {detail}")
{
    public Http2Error Code => code;
}

/// <summary>Error codes of RFC 9113, 7.</summary>
internal enum Http2Error
{
    None = 0,
    Protocol = 1,
    Internal = 2,
    FlowControl = 3,
    SettingsTimeout = 4,
    StreamClosed = 5,
    FrameSize = 6,
    RefusedStream = 7,
    Cancel = 8,
    Compression = 9,
    Connect = 10,
    EnhanceYourCalm = 11,
    InadequateSecurity = 12,
    Http11Required = 13,
}
