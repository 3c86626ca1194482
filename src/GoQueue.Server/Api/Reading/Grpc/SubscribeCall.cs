using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using Trailers = Grpc.Core.Metadata;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>
/// One <c>Subscribe</c> call. Prefetches the next result while the client reads the current one. Memory is bounded to those two results
/// plus Kestrel's buffer. Reads only local replicas, and followers only if the client allows it; otherwise the status names the leader.
/// </summary>
/// <param name="maySend">
/// Called with the byte count before each send. Throws if the client has lost access, and applies quota delays.
/// </param>
internal sealed class SubscribeCall(
    V1.SubscribeRequest request,
    PartitionTarget target,
    GrpcResponseStream<ISubscriptionWriter> responses,
    Func<long, ValueTask<TimeSpan>> maySend,
    IPartitionRoutes partitions,
    GrpcLimits limits,
    TimeProvider time
)
{
    /// <summary>Response header: the epoch of the record before the offset asked for, when there is nothing to read there yet.</summary>
    public const string LastEpochHeader = "goqueue-last-epoch";

    /// <summary>Response header with the topic ID. A later call that passes this ID fails if the topic was re-created.</summary>
    public const string TopicIdHeader = "goqueue-topic-id";

    /// <summary>
    /// How long to wait for a follower's high watermark to reach the consumer's position. After that, the consumer should use the leader.
    /// </summary>
    private static readonly TimeSpan CatchUpWait = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a fetch waits at the log end. Affects only how often an idle subscription loops.</summary>
    private static readonly TimeSpan IdleWait = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RoomCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly int maxBytes = request.MaxBytes == 0 ? FetchCall.DefaultBytes : Math.Min(request.MaxBytes, limits.MaxFetchBytes);

    /// <summary>Whether the client sent <see cref="ForwardingHeader"/>, so that this node fetches from the leader for it.</summary>
    public bool Forwards { get; init; }

    private IPartitionRequests Source => Forwards ? partitions : partitions.Local;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        TopicPartition partition = target.Partition;
        if (request.MaxMessages < 0 || request.MaxBytes < 0 || !Enum.IsDefined(request.Format))
        {
            throw GrpcErrors.Of(
                ErrorCode.InvalidArgument,
                "max_messages and max_bytes must not be negative, and format must be MESSAGES (1) or BATCHES (2)"
            );
        }

        StartPosition start = new(
            request.HasOffset ? request.Offset : null,
            request.HasFromTimeMs ? request.FromTimeMs : null,
            request.Isolation
        );
        if (start.Validate(request.HasLastEpoch ? new LeaderEpoch(request.LastEpoch) : null) is { } error)
        {
            throw GrpcErrors.Of(error);
        }

        // Only the leader can resolve a timestamp or the log end.
        Offset from = (await start.ResolveAsync(request.FromFollower ? partitions : Source, partition, cancellationToken)).OrThrowRpc(
            partitions,
            partition
        );
        FetchResult first = await FetchFirstAsync(partition, from, cancellationToken);
        if (!first.IsOk)
        {
            first.Dispose();
            throw GrpcErrors.Of(first, partitions, partition);
        }

        try
        {
            Trailers headers = new() { { TopicIdHeader, target.Topic.Id.ToString() } };
            if (first.Slices.Count == 0 && first.LastEpoch.Value >= 0)
            {
                headers.Add(LastEpochHeader, first.LastEpoch.ToString());
            }

            await responses.StartAsync(headers);
        }
        catch
        {
            first.Dispose(); // ownership has not been transferred yet
            throw;
        }

        using ISubscriptionWriter writer =
            request.Format == V1.SubscribeFormat.Batches
                ? new BatchesWriter(responses, from, request.MaxMessages)
                : new MessagesWriter(
                    responses,
                    partition.Partition,
                    from,
                    request.MaxMessages,
                    maxBytes,
                    time,
                    target.Topic.Settings.CleanupPolicy.Compacts()
                );
        await PumpAsync(partition, from, first, writer, cancellationToken);
    }

    /// <summary>
    /// Fetches the available data and validates the start position. Waits briefly if a follower or new leader does not know the offset yet.
    /// </summary>
    private async ValueTask<FetchResult> FetchFirstAsync(TopicPartition partition, Offset from, CancellationToken cancellationToken)
    {
        FetchRequest fetch = new(partition, from, maxBytes, TimeSpan.Zero)
        {
            MayReadFromFollower = request.FromFollower,
            KnownEpoch = request.HasLeaderEpoch ? new LeaderEpoch(request.LeaderEpoch) : null,
            LastEpoch = request.HasLastEpoch ? new LeaderEpoch(request.LastEpoch) : null,
            MayReadUncommitted = request.Isolation == V1.Isolation.Uncommitted,
        };
        FetchResult first = await Source.FetchAsync(fetch, cancellationToken);
        if (first.Error.Code != ErrorCode.OffsetNotAvailable)
        {
            return first;
        }

        first.Dispose();
        return await Source.FetchAsync(fetch with { MaxWait = CatchUpWait }, cancellationToken);
    }

    private async Task PumpAsync(
        TopicPartition partition,
        Offset from,
        FetchResult first,
        ISubscriptionWriter writer,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<FetchResult>? ahead = Task.FromResult(first);
        LeaderEpoch last = request.HasLastEpoch ? new LeaderEpoch(request.LastEpoch) : LeaderEpoch.None;
        try
        {
            while (!writer.IsDone)
            {
                Task<FetchResult> fetching = ahead ?? FetchNextAsync(partition, from, last, ending.Token);
                ahead = null;
                long needed;
                using (FetchResult result = await fetching)
                {
                    if (!result.IsOk)
                    {
                        throw GrpcErrors.Of(result, partitions, partition);
                    }

                    // A large result has two copies. The next one is read while the socket drains.
                    long bytes = result.Slices.Sum(static slice => (long)slice.Length);
                    bool isLarge = bytes >= TransferMemory.MinBytes;
                    bool readsAhead = isLarge && result.NextOffset < result.HighWatermark;
                    needed = isLarge ? (3 * bytes) + (readsAhead ? maxBytes : 0) : 0;
                    bool isReserved = responses.TryReserve(needed, out IDisposable? reservation);
                    using IDisposable? reserved = reservation;
                    if (isReserved && (isLarge || !IsCompressed(result) || responses.HasRoom(0)))
                    {
                        await maySend(bytes);
                        (from, last) = (result.NextOffset, result.LastEpoch);
                        ahead = readsAhead ? FetchNextAsync(partition, from, last, ending.Token) : null;
                        await writer.SendAsync(result);
                        continue;
                    }
                }

                // Other responses of the tenant fill its share. This one is read again once it fits.
                do
                {
                    await Task.Delay(RoomCheckInterval, time, ending.Token);
                } while (!responses.HasRoom(needed));
            }
        }
        finally
        {
            if (ahead is not null)
            {
                await ending.CancelAsync();
                await ForgetAsync(ahead);
            }
        }
    }

    /// <summary>A small compressed result can become a large response.</summary>
    private static bool IsCompressed(FetchResult result)
    {
        for (int i = 0; i < result.Slices.Count; i++)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(result.Slices[i].Span))
            {
                if (new RecordBatchHeader(batch).Compression != CompressionCodec.None)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>
    /// Fetches the next range. Validates the last epoch read instead of the initial leader epoch (E7), because this node may lose
    /// leadership, truncate its log and regain leadership between two fetches.
    /// </summary>
    private Task<FetchResult> FetchNextAsync(
        TopicPartition partition,
        Offset from,
        LeaderEpoch last,
        CancellationToken cancellationToken
    ) =>
        Source
            .FetchAsync(
                new FetchRequest(partition, from, maxBytes, IdleWait)
                {
                    MayReadFromFollower = request.FromFollower,
                    LastEpoch = last.Value >= 0 ? last : null,
                    MayReadUncommitted = request.Isolation == V1.Isolation.Uncommitted,
                },
                cancellationToken
            )
            .AsTask();

    private static async Task ForgetAsync(Task<FetchResult> ahead)
    {
        try
        {
            (await ahead).Dispose();
        }
        catch (OperationCanceledException)
        {
            // It was cancelled because its result is not wanted any more.
        }
    }
}
