using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Contracts.Rpc;
using GoQueue.Core;
using GoQueue.Server.Errors;
using Grpc.Core;
using Status = Grpc.Core.Status;
using Trailers = Grpc.Core.Metadata;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Converts broker errors to a gRPC status with machine-readable trailers.</summary>
internal static class GrpcErrors
{
    public const string ReasonTrailer = "goqueue-error";

    private const string DetailsTrailer = "grpc-status-details-bin";

    /// <summary>Longer messages are truncated. Clients often limit trailers to 8 KiB, and the message appears twice.</summary>
    private const int MaxDetail = 1000;

    private static readonly ErrorCode[] Codes = System.Enum.GetValues<ErrorCode>();

    public static RpcException Of(ErrorCode code, string detail) => Of(new Error(code, detail));

    /// <summary>Creates the error for a message above the listener's size limit, which is separate from the topic's limit.</summary>
    public static RpcException TooLarge(int maxBytes) =>
        Of(
            new Error(
                ErrorCode.MessageTooLarge,
                $"the message exceeds this server's gRPC limit of {maxBytes} bytes (grpc.max-message-bytes)"
            ),
            status: StatusCode.ResourceExhausted
        );

    public static RpcException ShuttingDown() =>
        Of(ErrorCode.ShuttingDown, "the node is starting or stopping; retry shortly, or use another node");

    /// <summary>Converts a partition error. A not-leader error includes a leader hint.</summary>
    public static RpcException Of(Error error, IPartitionRoutes routes, TopicPartition partition) =>
        Of(error, error.Code is ErrorCode.NotLeader or ErrorCode.FencedLeaderEpoch ? routes.LeaderOf(partition) : null);

    /// <summary>Converts a fetch error. After a log truncation, the error includes the divergence point.</summary>
    public static RpcException Of(FetchResult refused, IPartitionRoutes routes, TopicPartition partition) =>
        refused.Error.Code == ErrorCode.LogTruncated
            ? Of(refused.Error, diverging: (refused.LastEpoch, refused.NextOffset))
            : Of(refused.Error, routes, partition);

    /// <summary>Returns the code of a failed call; Internal if its trailers have none.</summary>
    public static ErrorCode CodeOf(Trailers trailers) =>
        trailers.GetValue(ReasonTrailer) is { } reason ? Array.Find(Codes, one => ErrorCodes.Name(one) == reason) : ErrorCode.Internal;

    /// <summary>Returns the error of a call without server paths, with its message encoded for a header; null if it has no path.</summary>
    public static RpcException? WithoutPaths(ServerCallContext call)
    {
        string? reason = call.ResponseTrailers.GetValue(ReasonTrailer);
        ErrorCode code = Array.Find(Codes, one => ErrorCodes.Name(one) == reason);
        string detail = new Error(code, call.Status.Detail).WithoutPaths().Detail;
        if (detail == call.Status.Detail)
        {
            return null;
        }

        Trailers trailers = Reworded(new RpcException(call.Status, call.ResponseTrailers), _ => detail).Trailers;
        return new RpcException(new Status(call.Status.StatusCode, Uri.EscapeDataString(detail)), trailers);
    }

    /// <summary>Returns a copy of the error with a rewritten message.</summary>
    public static RpcException Reworded(RpcException refused, Func<string, string> reword)
    {
        Trailers trailers = [];
        foreach (Trailers.Entry entry in refused.Trailers)
        {
            if (entry.Key != DetailsTrailer)
            {
                trailers.Add(entry);
                continue;
            }

            Contracts.Rpc.Status status = Contracts.Rpc.Status.Parser.ParseFrom(entry.ValueBytes);
            status.Message = reword(status.Message);
            trailers.Add(DetailsTrailer, status.ToByteArray());
        }

        return new RpcException(new Status(refused.StatusCode, reword(refused.Status.Detail)), trailers);
    }

    /// <param name="status">Overrides the error code's usual gRPC status.</param>
    /// <param name="isRecognised">
    /// Whether the call is idempotent. If not, an error with an unknown outcome is not marked as retriable.
    /// </param>
    public static RpcException Of(
        Error error,
        LeaderHint? leader = null,
        (LeaderEpoch Epoch, Offset Offset)? diverging = null,
        StatusCode? status = null,
        bool isRecognised = true
    )
    {
        string reason = ErrorCodes.Name(error.Code);
        ErrorInfo info = new() { Reason = reason, Domain = "goqueue" };
        info.Metadata["code"] = ((int)error.Code).ToString();
        info.Metadata["retriable"] =
            ErrorCodes.IsRetriable(error.Code) && (isRecognised || !ErrorCodes.IsOutcomeUnknown(error.Code)) ? "true" : "false";
        Trailers trailers = new() { { ReasonTrailer, reason } };
        if (leader is { } known)
        {
            Add("leader", known.Node.Value);
            Add("leader-endpoint", known.Grpc?.ToString() ?? string.Empty);
            Add("leader-epoch", known.Epoch.ToString());
        }

        if (diverging is { } parting)
        {
            Add("diverging-offset", parting.Offset.ToString());
            Add("diverging-epoch", parting.Epoch.ToString());
        }

        string detail = error.Detail.Length > MaxDetail ? error.Detail[..MaxDetail] : error.Detail;
        StatusCode code = status ?? (StatusCode)ErrorMapping.ToGrpcStatus(error.Code);
        trailers.Add(
            DetailsTrailer,
            new Contracts.Rpc.Status
            {
                Code = (int)code,
                Message = detail,
                Details = { Any.Pack(info) },
            }.ToByteArray()
        );
        return new CallRejectedException(error, new Status(code, detail), trailers);

        void Add(string name, string value)
        {
            info.Metadata[name.Replace('-', '_')] = value;
            if (value.Length > 0)
            {
                trailers.Add($"goqueue-{name}", value);
            }
        }
    }
}
