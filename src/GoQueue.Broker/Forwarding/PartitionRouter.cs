using GoQueue.Broker.Health;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Serves a request locally if this node is the leader, and forwards it otherwise. A request that was definitely not handled (no leader, or
/// an unreachable or stale one) is retried for up to <see cref="ForwardingOptions.LeaderWait"/>, unless its partition has been unavailable
/// for that long already. Other results are returned unchanged. A publish with an unknown outcome is never resent.
/// </summary>
/// <remarks>Retries can reorder concurrent publishes to a partition. Use <see cref="OrderedPublisher"/> to keep their order.</remarks>
internal sealed class PartitionRouter(
    NodeId self,
    IPartitionRequests here,
    IMetadataLog metadata,
    LeaderCalls calls,
    ForwardingOptions options,
    TimeProvider time,
    ForwardingMetrics metrics,
    RestartWait restart,
    PartitionOutages outages
) : IPartitionRoutes
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan NewLeaderBackoff = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(400);

    private readonly InFlightLimiter inFlight = new(options.MaxRequests, options.MaxBytes);

    /// <summary>Creates the router and starts serving forwarded requests. Without peers, returns local-only routes.</summary>
    public static IPartitionRoutes Start(
        BrokerOptions options,
        BrokerEnvironment environment,
        IPartitionRequests here,
        IMetadataLog metadata
    )
    {
        if (environment.Peers is not { } peers)
        {
            return new LocalPartitionRoutes(here);
        }

        ForwardingMetrics metrics = environment.Metrics.Forwarding;
        ForwardedRequests.Serve(peers, here, metadata, options.Forwarding, environment.Time, metrics);
        return new PartitionRouter(
            options.Node,
            here,
            metadata,
            new LeaderCalls(peers, options.Forwarding, environment.Time, metrics, environment.Latency),
            options.Forwarding,
            environment.Time,
            metrics,
            environment.RestartWait,
            environment.Outages
        );
    }

    public IPartitionRequests Local => here;

    /// <summary>Whether the cluster has a single node, which needs no routing.</summary>
    private bool IsAlone => metadata.Image.Brokers.Count <= 1;

    public bool LeadsHere(TopicPartition partition) =>
        IsAlone || (metadata.Image.TryGetPartition(partition, out PartitionImage? image) && image.Leader == self);

    public TimeSpan OutageOf(TopicPartition partition) => outages.DurationOf(metadata.Image, partition);

    public Error? Explain(Error cause) => restart.Explain(cause);

    public LeaderHint? LeaderOf(TopicPartition partition)
    {
        MetadataImage image = metadata.Image;
        return image.TryGetPartition(partition, out PartitionImage? found) && found.Leader is { } leader
            ? new LeaderHint(
                leader,
                found.LeaderEpoch,
                image.TryGetBroker(leader, out BrokerImage? broker) && broker.Endpoints.Grpc.Port > 0 ? broker.Endpoints.Grpc : null
            )
            : null;
    }

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => IsAlone ? PublishHereAsync(request) : RouteAsync(request);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        IsAlone
            ? here.FetchAsync(request, cancellationToken)
            : RouteAsync(
                request.Partition,
                size: 0,
                mayRepeatUnknown: true,
                () => here.FetchAsync(request, cancellationToken),
                (leader, version) => calls.FetchAsync(leader, request, version, cancellationToken),
                static result => result.Error,
                error => LeaderCalls.FailedFetch(error, request.From),
                cancellationToken
            );

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        IsAlone
            ? here.OffsetsAsync(partition, cancellationToken)
            : RouteAsync(
                partition,
                size: 0,
                mayRepeatUnknown: true,
                () => here.OffsetsAsync(partition, cancellationToken),
                (leader, version) => calls.OffsetsAsync(leader, partition, version, cancellationToken),
                static result => result.Error,
                static error => error,
                cancellationToken
            );

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        IsAlone
            ? here.LogStartAsync(partition, cancellationToken)
            : RouteAsync(
                partition,
                size: 0,
                mayRepeatUnknown: true,
                () => here.LogStartAsync(partition, cancellationToken),
                (leader, version) => calls.LogStartAsync(leader, partition, version, cancellationToken),
                static result => result.Error,
                static error => error,
                cancellationToken
            );

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        IsAlone
            ? here.OffsetForTimeAsync(partition, time, cancellationToken)
            : RouteAsync(
                partition,
                size: 0,
                mayRepeatUnknown: true,
                () => here.OffsetForTimeAsync(partition, time, cancellationToken),
                (leader, version) => calls.OffsetForTimeAsync(leader, partition, time, version, cancellationToken),
                static result => result.Error,
                static error => error,
                cancellationToken
            );

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) =>
        IsAlone && !operation.WaitsForOpening
            ? here.OperateAsync(partition, operation, cancellationToken)
            : RouteAsync(
                partition,
                operation.Body.Length,
                operation.IsIdempotent,
                () => here.OperateAsync(partition, operation, cancellationToken),
                (leader, version) => calls.OperateAsync(leader, partition, operation, version, cancellationToken),
                static reply => reply.Error,
                static error => OperationReply.Refused(error),
                cancellationToken,
                operation.Timeout is null ? null : TimeSpan.Zero,
                operation.IsAdministrative
            );

    /// <summary>Publishes on a single-node cluster. Retries only if the partition is still opening.</summary>
    private ValueTask<PublishReceipt> PublishHereAsync(in PublishRequest request)
    {
        SharedBuffer batch = request.Batch.Retain();
        ValueTask<PublishReceipt> response = here.PublishAsync(request);
        if (response.IsCompletedSuccessfully)
        {
            PublishReceipt receipt = response.Result;
            if (receipt.Error.Code == ErrorCode.NotLeader)
            {
                return RouteAsync(request with { Batch = batch });
            }

            response = new(receipt);
        }

        batch.Release();
        return response;
    }

    private async ValueTask<PublishReceipt> RouteAsync(PublishRequest request)
    {
        using SharedBuffer batch = request.Batch; // retained until the last attempt
        return await RouteAsync(
            request.Partition,
            batch.Length,
            mayRepeatUnknown: false,
            () => here.PublishAsync(request with { Batch = batch.Retain() }),
            (leader, version) => calls.PublishAsync(leader, request, version),
            static receipt => receipt.Error,
            static error => PublishReceipt.Refused(error.Code, error.Detail),
            CancellationToken.None
        );
    }

    private async ValueTask<T> RouteAsync<T>(
        TopicPartition id,
        int size,
        bool mayRepeatUnknown,
        Func<ValueTask<T>> serve,
        Func<NodeId, long, ValueTask<T>> ask,
        Func<T, Error> errorOf,
        Func<Error, T> refuse,
        CancellationToken cancellationToken,
        TimeSpan? leaderWait = null,
        bool keepsUnknown = false
    )
    {
        long started = time.GetTimestamp();
        TimeSpan pause = InitialBackoff;
        bool isCounted = false;
        Error? unknown = null;
        try
        {
            while (true)
            {
                MetadataImage image = metadata.Image;
                bool isKnown = image.TryGetPartition(id, out PartitionImage? partition);
                bool isHere = !isKnown || partition!.Leader == self; // the local broker produces the error for an unknown partition
                if (!isHere && !isCounted && !(isCounted = inFlight.TryEnter(size)))
                {
                    return refuse(
                        new Error(
                            ErrorCode.Overloaded,
                            $"the limit of {options.MaxRequests} forwarded requests or {options.MaxBytes} forwarded bytes in flight is "
                                + "reached (forwarding.*)"
                        )
                    );
                }

                T result =
                    isHere ? await serve()
                    : partition!.Leader is { } leader ? await ask(leader, image.Version)
                    : refuse(
                        new Error(
                            ErrorCode.NotLeader,
                            $"partition {id.Partition} has no leader: none of its replicas {partition.Replicas} is both available and "
                                + "known to have every committed record"
                        )
                    );

                // Clients change the node after Unreachable, and the partition of a message without a key after NotLeader.
                bool isCutOff = false;
                if (!isHere && errorOf(result) is { Code: ErrorCode.Unreachable } cut && partition!.Leader is { } absent)
                {
                    isCutOff = IsFenced(image, self) && outages.Unreachable.Contains(absent);
                    if (IsFenced(image, absent) && !IsFenced(image, self))
                    {
                        result = refuse(cut with { Code = ErrorCode.NotLeader });
                    }
                }

                unknown ??= keepsUnknown && errorOf(result) is { Code: ErrorCode.OutcomeUnknown } lost ? lost : null;
                Error? earlier = errorOf(result).Code == ErrorCode.None ? null : unknown;
                if (
                    !isKnown
                    || isCutOff
                    || !CanRetry(errorOf(result).Code, isHere, mayRepeatUnknown)
                    || time.GetElapsedTime(started) >= (leaderWait ?? options.LeaderWait)
                    || OutageOf(id) >= options.LeaderWait
                    || (!isCounted && !(isCounted = inFlight.TryEnter(size)))
                )
                {
                    return (earlier ?? restart.Explain(errorOf(result))) is { } explained ? refuse(explained) : result;
                }

                if (!await WaitForOtherLeaderAsync(id, image, partition!, pause, cancellationToken))
                {
                    return earlier is { } error ? refuse(error) : result;
                }

                (result as IDisposable)?.Dispose();
                metrics.Retried();

                // A new leader rejects requests only until it has applied its election, however long that election took.
                bool hasNewLeader =
                    metadata.Image.TryGetPartition(id, out PartitionImage? now) && now.LeaderEpoch != partition!.LeaderEpoch;
                pause =
                    hasNewLeader ? NewLeaderBackoff
                    : pause * 2 < MaxBackoff ? pause * 2
                    : MaxBackoff;
            }
        }
        finally
        {
            if (isCounted)
            {
                inFlight.Leave(size);
            }
        }
    }

    private static bool IsFenced(MetadataImage image, NodeId node) => image.TryGetBroker(node, out BrokerImage? broker) && broker.IsFenced;

    /// <summary>Returns whether the request is safe to retry and may succeed later or on another node.</summary>
    private static bool CanRetry(ErrorCode code, bool isHere, bool mayRepeatUnknown) =>
        code switch
        {
            ErrorCode.NotLeader or ErrorCode.Unreachable or ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch => true,
            ErrorCode.OffsetNotAvailable => true, // a new leader whose followers have not fetched yet

            // The remote node is stopping, or does not know a new topic yet.
            ErrorCode.ShuttingDown or ErrorCode.UnknownTopic or ErrorCode.UnknownPartition => !isHere,
            ErrorCode.OutcomeUnknown => mayRepeatUnknown && !isHere,
            _ => false,
        };

    /// <summary>Waits for a leader change or the end of the backoff. Returns false if this node is closing.</summary>
    private async ValueTask<bool> WaitForOtherLeaderAsync(
        TopicPartition id,
        MetadataImage seen,
        PartitionImage before,
        TimeSpan pause,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource timeout = new(pause, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            MetadataImage image = metadata.Image;
            while (image.TryGetPartition(id, out PartitionImage? now) && now.LeaderEpoch == before.LeaderEpoch)
            {
                image = await metadata.WaitForChangeAsync(image.Version, either.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The backoff has elapsed; retry the same leader.
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        return true;
    }
}
