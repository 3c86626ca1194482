using System.Diagnostics;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Serves requests forwarded by other nodes, up to an in-flight limit. If this node is not the leader it returns an error, and the sender
/// looks up the leader again.
/// </summary>
internal sealed class ForwardedRequests
{
    /// <summary>How long to wait for metadata that the sender had and this node does not have yet.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(1);

    private readonly IPartitionRequests here;
    private readonly IMetadataLog metadata;
    private readonly TimeProvider time;
    private readonly ForwardingMetrics metrics;
    private readonly InFlightLimiter inFlight;

    private ForwardedRequests(
        IPartitionRequests here,
        IMetadataLog metadata,
        ForwardingOptions options,
        TimeProvider time,
        ForwardingMetrics metrics
    )
    {
        this.here = here;
        this.metadata = metadata;
        this.time = time;
        this.metrics = metrics;
        inFlight = new InFlightLimiter(Math.Max(options.MaxRequests, 1 << 14), options.MaxBytes);
    }

    /// <summary>Starts accepting forwarded requests.</summary>
    public static void Serve(
        IPeerTransport peers,
        IPartitionRequests here,
        IMetadataLog metadata,
        ForwardingOptions options,
        TimeProvider time,
        ForwardingMetrics metrics
    )
    {
        ForwardedRequests requests = new(here, metadata, options, time, metrics);
        peers.OnCall(PeerMessageKind.ForwardedPublish, requests.HandleAsync);
        peers.OnCall(PeerMessageKind.ForwardedFetch, requests.HandleAsync);
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage call, CancellationToken cancellationToken)
    {
        if (!ForwardedMessage.Read(call.Payload.Span, out int head).TryGet(out ForwardedMessage message, out Error error))
        {
            return error;
        }

        int size = call.Payload.Length - head;
        if (!inFlight.TryEnter(size))
        {
            return new Error(ErrorCode.Overloaded, "too many bytes forwarded by other nodes are in flight (forwarding.max-bytes)");
        }

        using Activity? activity = Continue(message);
        ErrorCode outcome = ErrorCode.Internal;
        try
        {
            // Do not await before this call: publishes must be stored in arrival order.
            (ForwardedReply reply, IReadOnlyList<BufferSlice>? body) = await ServeAsync(message, call.Payload, head, cancellationToken);
            outcome = reply.Error.Code;
            return new PeerReply(reply.Write(isFetch: message.Call == ForwardedCall.Fetch && call.Payload.Span[0] > 1), body);
        }
        finally
        {
            inFlight.Leave(size);
            metrics.Handled(message.Call, outcome);
        }
    }

    private async ValueTask<(ForwardedReply Reply, IReadOnlyList<BufferSlice>? Body)> ServeAsync(
        ForwardedMessage message,
        SharedBuffer payload,
        int head,
        CancellationToken cancellationToken
    )
    {
        long known = metadata.Image.Version; // read before the attempt, so that a concurrent update triggers a retry
        switch (message.Call)
        {
            case ForwardedCall.Publish:
                using (SharedBuffer batch = SharedBuffer.CopyOf(payload.Span[head..]))
                {
                    PublishRequest publish = new(message.Partition, batch, message.Acks) { KnownPartitions = message.MaxBytes };
                    PublishReceipt receipt = await here.PublishAsync(publish with { Batch = batch.Retain() });
                    if (await CatchUpForRetryAsync(message, known, receipt.Error.Code, cancellationToken))
                    {
                        receipt = await here.PublishAsync(publish with { Batch = batch.Retain() });
                    }

                    return (ForwardedReply.Of(receipt), ForwardedDuplicates.Write(receipt));
                }

            case ForwardedCall.Fetch:
                FetchRequest request = new(
                    message.Partition,
                    new Offset(message.Position),
                    message.MaxBytes,
                    Bounded(TimeSpan.FromMilliseconds(message.WaitMillis))
                )
                {
                    LastEpoch = message.LastEpoch >= 0 ? new LeaderEpoch(message.LastEpoch) : null,
                    MayReadUncommitted = message.Acks == Acks.None,
                };
                FetchResult result = await here.FetchAsync(request, cancellationToken);
                if (await CatchUpForRetryAsync(message, known, result.Error.Code, cancellationToken))
                {
                    result.Dispose();
                    result = await here.FetchAsync(request, cancellationToken);
                }

                return (ForwardedReply.Of(result), result.Slices); // its references go to the transport

            case ForwardedCall.Operation:
                PartitionOperation operation = new((OperationKind)message.Position, payload.Memory[head..])
                {
                    MaxWait = Bounded(TimeSpan.FromMilliseconds(message.WaitMillis)),
                };
                OperationReply response = await here.OperateAsync(message.Partition, operation, cancellationToken);
                if (await CatchUpForRetryAsync(message, known, response.Error.Code, cancellationToken))
                {
                    response.Dispose();
                    response = await here.OperateAsync(message.Partition, operation, cancellationToken);
                }

                // its references go to the transport
                return (ForwardedReply.Of(response), [BufferSlice.CopyOf(response.Body.Span), .. response.Slices]);

            case ForwardedCall.Offsets:
                Result<PartitionOffsets> offsets = await here.OffsetsAsync(message.Partition, cancellationToken);
                if (await CatchUpForRetryAsync(message, known, offsets.Error.Code, cancellationToken))
                {
                    offsets = await here.OffsetsAsync(message.Partition, cancellationToken);
                }

                return (ForwardedReply.Of(offsets), null);

            default:
                Result<Offset> found = await FindAsync(message, cancellationToken);
                if (await CatchUpForRetryAsync(message, known, found.Error.Code, cancellationToken))
                {
                    found = await FindAsync(message, cancellationToken);
                }

                return (ForwardedReply.Of(found), null);
        }
    }

    private ValueTask<Result<Offset>> FindAsync(in ForwardedMessage message, CancellationToken cancellationToken) =>
        message.Call == ForwardedCall.LogStart
            ? here.LogStartAsync(message.Partition, cancellationToken)
            : here.OffsetForTimeAsync(message.Partition, new UnixMillis(message.Position), cancellationToken);

    /// <summary>
    /// After an error that stale metadata could cause, waits for the sender's metadata version. Returns true if the request should be
    /// retried.
    /// </summary>
    private async ValueTask<bool> CatchUpForRetryAsync(
        ForwardedMessage message,
        long known,
        ErrorCode code,
        CancellationToken cancellationToken
    )
    {
        if (code is not (ErrorCode.NotLeader or ErrorCode.UnknownTopic or ErrorCode.UnknownPartition) || known >= message.MetadataVersion)
        {
            return false;
        }

        using CancellationTokenSource timeout = new(CatchUp, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            while (metadata.Image is { } image && image.Version < message.MetadataVersion)
            {
                await metadata.WaitForChangeAsync(image.Version, either.Token);
            }

            return true;
        }
        catch (Exception late)
            when (late is ObjectDisposedException || (late is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    private static TimeSpan Bounded(TimeSpan wait) => wait < ForwardingOptions.MaxPoll ? wait : ForwardingOptions.MaxPoll;

    /// <summary>Starts an activity that continues the client's distributed trace.</summary>
    private static Activity? Continue(in ForwardedMessage message) =>
        message.TraceParent.Length > 0 ? new Activity("goqueue.forwarded").SetParentId(message.TraceParent).Start() : null;
}
