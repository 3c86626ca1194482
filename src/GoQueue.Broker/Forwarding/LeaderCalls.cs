using System.Diagnostics;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Broker.Forwarding;

/// <summary>Sends requests to a remote partition leader. The receiver serves or rejects each request and never forwards it again.</summary>
internal sealed class LeaderCalls(
    IPeerTransport peers,
    ForwardingOptions options,
    TimeProvider time,
    ForwardingMetrics metrics,
    PeerLatency latency
)
{
    /// <summary>Larger batches use the bulk channel, so that they do not delay proposals and lookups.</summary>
    private const int LargeBatch = 256 << 10;

    /// <summary>Size limit of one forwarded fetch. The caller fetches again for more.</summary>
    private const int MaxFetchBytes = 16 << 20;

    /// <summary>
    /// Forwards a publish without taking ownership of the batch. Unreachable, NotLeader, ShuttingDown and Overloaded mean that it was not
    /// stored.
    /// </summary>
    public async ValueTask<PublishReceipt> PublishAsync(NodeId leader, PublishRequest request, long metadataVersion)
    {
        ForwardedMessage message = new(
            ForwardedCall.Publish,
            request.Partition,
            metadataVersion,
            TraceParent(),
            request.Acks,
            MaxBytes: request.KnownPartitions
        );
        SharedBuffer payload = message.Write(request.Batch.Length, out int head);
        request.Batch.Span.CopyTo(payload.Span[head..]);
        metrics.Carried(request.Batch.Length);
        PeerChannel channel = request.Batch.Length > LargeBatch ? PeerChannel.Bulk : PeerChannel.Request;
        Result<SharedBuffer> response = await CallAsync(
            leader,
            message,
            PeerMessageKind.ForwardedPublish,
            channel,
            payload,
            options.Timeout,
            CancellationToken.None
        );
        if (!response.TryGet(out SharedBuffer? reply, out Error error))
        {
            // After a timeout, the outcome is unknown.
            return error.Code == ErrorCode.Timeout
                ? PublishReceipt.Refused(
                    ErrorCode.OutcomeUnknown,
                    $"node {leader} did not respond within {options.Timeout.TotalSeconds} s: the batch may or may not be stored"
                )
                : PublishReceipt.Refused(error.Code, error.Detail);
        }

        using (reply)
        {
            return ForwardedReply.Read(reply.Span, out int replyHead).TryGet(out ForwardedReply receipt, out error)
                ? receipt.ToReceipt() with
                {
                    Duplicates = ForwardedDuplicates.Read(reply.Span[replyHead..]),
                }
                : PublishReceipt.Refused(ErrorCode.OutcomeUnknown, error.Detail);
        }
    }

    /// <summary>Forwards a fetch. The result references the received buffer without copying it.</summary>
    public async ValueTask<FetchResult> FetchAsync(
        NodeId leader,
        FetchRequest request,
        long metadataVersion,
        CancellationToken cancellationToken
    )
    {
        TimeSpan wait = request.MaxWait < ForwardingOptions.MaxPoll ? request.MaxWait : ForwardingOptions.MaxPoll;
        ForwardedMessage message = new(
            ForwardedCall.Fetch,
            request.Partition,
            metadataVersion,
            TraceParent(),
            request.MayReadUncommitted ? Acks.None : Acks.All,
            Position: request.From.Value,
            MaxBytes: Math.Min(request.MaxBytes, MaxFetchBytes),
            WaitMillis: (int)wait.TotalMilliseconds,
            LastEpoch: request.LastEpoch?.Value ?? -1
        );
        Result<SharedBuffer> response = await CallAsync(
            leader,
            message,
            PeerMessageKind.ForwardedFetch,
            PeerChannel.Bulk,
            message.Write(0, out _),
            options.Timeout + wait,
            cancellationToken
        );
        if (!response.TryGet(out SharedBuffer? reply, out Error error))
        {
            return FailedFetch(error, request.From);
        }

        if (!ForwardedReply.Read(reply.Span, out int head).TryGet(out ForwardedReply result, out error))
        {
            reply.Release();
            return FailedFetch(error, request.From);
        }

        IReadOnlyList<BufferSlice> slices = [];
        if (reply.Length > head)
        {
            slices = [new BufferSlice(reply, head, reply.Length - head)];
            metrics.Carried(reply.Length - head);
        }
        else
        {
            reply.Release();
        }

        return new FetchResult
        {
            Error = result.Error,
            Slices = slices,
            NextOffset = new Offset(result.First),
            LastEpoch = new LeaderEpoch(result.LastEpoch),
            HighWatermark = new Offset(result.Second),
            LogStartOffset = new Offset(result.Third),
        };
    }

    public async ValueTask<Result<PartitionOffsets>> OffsetsAsync(
        NodeId leader,
        TopicPartition partition,
        long metadataVersion,
        CancellationToken cancellationToken
    )
    {
        ForwardedMessage message = new(ForwardedCall.Offsets, partition, metadataVersion, TraceParent());
        Result<ForwardedReply> response = await QueryAsync(leader, message, cancellationToken);
        return response.TryGet(out ForwardedReply reply, out Error error) ? reply.ToOffsets() : error;
    }

    public ValueTask<Result<Offset>> LogStartAsync(
        NodeId leader,
        TopicPartition partition,
        long metadataVersion,
        CancellationToken cancellationToken
    ) => OffsetAsync(leader, new ForwardedMessage(ForwardedCall.LogStart, partition, metadataVersion, TraceParent()), cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(
        NodeId leader,
        TopicPartition partition,
        UnixMillis instant,
        long metadataVersion,
        CancellationToken cancellationToken
    ) =>
        OffsetAsync(
            leader,
            new ForwardedMessage(ForwardedCall.OffsetForTime, partition, metadataVersion, TraceParent(), Position: instant.Value),
            cancellationToken
        );

    private async ValueTask<Result<Offset>> OffsetAsync(NodeId leader, ForwardedMessage message, CancellationToken cancellationToken)
    {
        Result<ForwardedReply> response = await QueryAsync(leader, message, cancellationToken);
        return response.TryGet(out ForwardedReply reply, out Error error) ? new Offset(reply.First) : error;
    }

    /// <summary>Forwards an operation. The response references the received buffer without copying it.</summary>
    public async ValueTask<OperationReply> OperateAsync(
        NodeId leader,
        TopicPartition partition,
        PartitionOperation operation,
        long metadataVersion,
        CancellationToken cancellationToken
    )
    {
        ForwardedMessage message = new(
            ForwardedCall.Operation,
            partition,
            metadataVersion,
            TraceParent(),
            Position: (long)operation.Kind,
            WaitMillis: (int)operation.MaxWait.TotalMilliseconds
        );
        SharedBuffer payload = message.Write(operation.Body.Length, out int head);
        operation.Body.Span.CopyTo(payload.Span[head..]);
        Result<SharedBuffer> response = await CallAsync(
            leader,
            message,
            PeerMessageKind.ForwardedFetch,
            PeerChannel.Bulk,
            payload,
            (operation.Timeout is { } brief ? latency.Extend(brief, roundTrips: 12) : options.Timeout) + operation.MaxWait,
            cancellationToken
        );
        if (!response.TryGet(out SharedBuffer? reply, out Error error))
        {
            return OperationReply.Refused(
                error.Code == ErrorCode.Timeout ? new Error(ErrorCode.OutcomeUnknown, $"node {leader} did not respond in time") : error
            );
        }

        using (reply)
        {
            if (
                !ForwardedReply.Read(reply.Span, out int start).TryGet(out ForwardedReply result, out error)
                || result.Error.Code != ErrorCode.None
            )
            {
                return OperationReply.Refused(error.Code != ErrorCode.None ? error : result.Error);
            }

            int batches = start + (int)result.First;
            if (result.First < 0 || batches > reply.Length)
            {
                return OperationReply.Refused(
                    ErrorCode.Internal,
                    $"the response to a forwarded operation declares a body of {result.First} bytes but contains {reply.Length - start}"
                );
            }

            metrics.Carried(reply.Length - batches);
            return new OperationReply(
                default,
                reply.Span[start..batches].ToArray(),
                batches < reply.Length ? [new BufferSlice(reply.Retain(), batches, reply.Length - batches)] : []
            );
        }
    }

    public static FetchResult FailedFetch(Error error, Offset from) =>
        new()
        {
            Error = error,
            Slices = [],
            NextOffset = from,
            HighWatermark = Offset.None,
            LogStartOffset = Offset.None,
        };

    private async ValueTask<Result<ForwardedReply>> QueryAsync(NodeId leader, ForwardedMessage message, CancellationToken cancellationToken)
    {
        Result<SharedBuffer> response = await CallAsync(
            leader,
            message,
            PeerMessageKind.ForwardedFetch,
            PeerChannel.Request,
            message.Write(0, out _),
            options.Timeout,
            cancellationToken
        );
        if (!response.TryGet(out SharedBuffer? bytes, out Error error))
        {
            return error;
        }

        using (bytes)
        {
            return !ForwardedReply.Read(bytes.Span, out _).TryGet(out ForwardedReply reply, out error) ? error
                : reply.Error.Code != ErrorCode.None ? reply.Error
                : reply;
        }
    }

    private async ValueTask<Result<SharedBuffer>> CallAsync(
        NodeId leader,
        ForwardedMessage message,
        PeerMessageKind kind,
        PeerChannel channel,
        SharedBuffer payload,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        long started = time.GetTimestamp();
        ErrorCode outcome = ErrorCode.Internal;
        metrics.Began();
        try
        {
            Result<SharedBuffer> response = await peers.CallAsync(leader, kind, channel, payload, timeout, cancellationToken);
            outcome = response.IsOk ? CodeOf(response.Value) : response.Error.Code;
            return response;
        }
        catch (OperationCanceledException)
        {
            outcome = ErrorCode.Timeout;
            throw;
        }
        finally
        {
            metrics.Ended(message.Call, outcome, time.GetElapsedTime(started));
        }
    }

    private static ErrorCode CodeOf(SharedBuffer response) =>
        ForwardedReply.Read(response.Span, out _).TryGet(out ForwardedReply reply, out Error error) ? reply.Error.Code : error.Code;

    private static string TraceParent() => Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } id } ? id : string.Empty;
}
