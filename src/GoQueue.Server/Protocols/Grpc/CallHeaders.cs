using GoQueue.Core;
using GoQueue.Server.Configuration;
using Grpc.Core;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Header checks that the gRPC library does not perform.</summary>
internal static class CallHeaders
{
    private const int MaxTimeoutDigits = 8;

    /// <summary>Returns null if the call may run. Error messages are plain ASCII and never echo client input.</summary>
    public static RpcException? Validate(IHeaderDictionary headers, GrpcLimits limits)
    {
        if (SizeOf(headers) > limits.MaxMetadataBytes)
        {
            return new RpcException(
                new Status(
                    StatusCode.ResourceExhausted,
                    $"the metadata of the call is larger than {limits.MaxMetadataBytes} bytes (grpc.max-metadata-bytes)"
                )
            );
        }

        if (!headers.TryGetValue("grpc-timeout", out StringValues timeouts))
        {
            return null;
        }

        string timeout = timeouts.ToString();
        return timeout.Length is < 2 or > MaxTimeoutDigits + 1
            || timeout.AsSpan(0, timeout.Length - 1).ContainsAnyExceptInRange('0', '9')
            || !"HMSmun".Contains(timeout[^1])
                ? GrpcErrors.Of(ErrorCode.MalformedRequest, "grpc-timeout must be one to eight digits followed by one of H M S m u n")
            : timeout.AsSpan(0, timeout.Length - 1).ContainsAnyExcept('0') ? null
            : new RpcException(new Status(StatusCode.DeadlineExceeded, "the deadline of the call has passed"));
    }

    private static int SizeOf(IHeaderDictionary headers)
    {
        const int Overhead = 32; // RFC 9113 section 10.5.1: each field counts this much extra
        int size = 0;
        foreach ((string name, StringValues values) in headers)
        {
            foreach (string? value in values)
            {
                size += name.Length + (value?.Length ?? 0) + Overhead;
            }
        }

        return size;
    }
}
