using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Recognizes the exceptions that Kestrel throws when a stream closes. They can be synchronous or asynchronous, and often precede the
/// cancellation of <c>RequestAborted</c>, which happens on another thread.
/// </summary>
internal static class Transport
{
    /// <summary>Use only for exceptions from transport reads and writes, because disk I/O throws the same types.</summary>
    public static bool IsFailure(Exception thrown) =>
        thrown is IOException or OperationCanceledException or ConnectionAbortedException or InvalidOperationException;
}
