using GoQueue.Core;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>
/// Signals an invalid request field. The parser that throws it also catches it and converts it to an <see cref="Error"/>.
/// </summary>
internal sealed class RequestRejectedException(ErrorCode code, string detail) : Exception(detail)
{
    public Error Error { get; } = new(code, detail);

    public static RequestRejectedException Malformed(string detail) => new(ErrorCode.MalformedRequest, detail);
}
