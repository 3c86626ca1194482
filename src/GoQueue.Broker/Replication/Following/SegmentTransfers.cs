using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Replication.Wire;
using GoQueue.Storage;
using GoQueue.Storage.Shipping;

namespace GoQueue.Broker.Replication.Following;

/// <summary>
/// Copies whole sealed segments to followers that lag far (ADR 0014). Fetches the manifest, then the data with a bounded number of chunks
/// in flight, retrying each while the leader epoch lasts. The segment is then verified and installed, and fetching resumes at its end.
/// </summary>
internal sealed class SegmentTransfers
{
    /// <summary>
    /// Maximum attempts per chunk, with a backoff in between. After a longer outage, a new leader takes over or the transfer restarts.
    /// </summary>
    private const int MaxAttempts = 100;

    private readonly ReplicationOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IPeerTransport peers;
    private readonly ReassignmentThrottle throttle;
    private readonly BrokerReplication replication;
    private readonly PartitionJobs jobs;

    public SegmentTransfers(
        ReplicationOptions options,
        BrokerEnvironment environment,
        IPeerTransport peers,
        ReassignmentThrottle throttle,
        BrokerReplication replication
    )
    {
        this.options = options;
        this.environment = environment;
        this.peers = peers;
        this.throttle = throttle;
        this.replication = replication;
        jobs = new PartitionJobs(options.MaxShipments, ShipAsync);
    }

    public void Add(PartitionLoop loop) => jobs.Add(loop);

    public Task StopAsync() => jobs.StopAsync();

    private async Task ShipAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        Error? error;
        try
        {
            error = await TakeNextAsync(loop, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return; // shutting down
        }
        catch (Exception failure)
        {
            error = new Error(ErrorCode.StorageFailure, failure.Message);
        }

        if (error is { } reason)
        {
            Log.ShipmentFailed(environment.Logger, loop.Partition, loop.Status.View.Leader ?? default, reason);
            environment.Metrics.SegmentTransferRejected();
            replication.RetryLater(loop); // resume with a fetch, so that the leader chooses the next step
        }
    }

    /// <summary>Transfers one segment. Returns null on success or if the replica is no longer a follower.</summary>
    private async Task<Error?> TakeNextAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        if (loop.Status is not { FollowedEpoch: { } epoch, View.Leader: { } leader })
        {
            return null; // no leader; the next view restarts replication
        }

        SegmentRequester requester = new(loop.Partition, epoch, environment.Registration.Value);
        Offset from = loop.EndOffset;
        Result<SharedBuffer> response = await CallAsync(
            leader,
            SegmentFetchCodec.EncodeManifestRequest(requester, from),
            cancellationToken
        );
        if (!response.TryGet(out SharedBuffer? bytes, out Error error))
        {
            return error;
        }

        SegmentManifest manifest;
        using (bytes)
        {
            if (!SegmentFetchCodec.DecodeManifest(bytes.Span).TryGet(out manifest, out error))
            {
                return error;
            }
        }

        if (manifest.BaseOffset != from)
        {
            return new Error(ErrorCode.MalformedRequest, $"a segment at {manifest.BaseOffset} was offered to a log that ends at {from}");
        }

        SealedSegment described = new(manifest.BaseOffset, manifest.EndOffset, manifest.SizeBytes, manifest.Checksum);
        using IncomingSegment incoming = await environment.Readers.RunAsync(() => loop.BeginIncoming(described));
        if (await PullAsync(loop, leader, requester, manifest, incoming, cancellationToken) is { } broken)
        {
            return broken;
        }

        return await environment.Readers.RunAsync(() => incoming.Complete(epoch)) ?? await loop.AdoptAsync(incoming, epoch);
    }

    /// <summary>Downloads the segment in order. Awaits outstanding requests even after a failure.</summary>
    private async Task<Error?> PullAsync(
        PartitionLoop loop,
        NodeId leader,
        SegmentRequester requester,
        SegmentManifest manifest,
        IncomingSegment incoming,
        CancellationToken cancellationToken
    )
    {
        Queue<Task<Result<SharedBuffer>>> inFlight = new();
        Error? failed = null;
        long asked = 0;
        while (true)
        {
            while (failed is null && asked < manifest.SizeBytes && inFlight.Count < options.ShipPartsInFlight)
            {
                long most = loop.Synchronized.IsBeingAdded ? throttle.PartBytes(options.ShipPartBytes) : options.ShipPartBytes;
                int length = (int)Math.Min(most, manifest.SizeBytes - asked);
                inFlight.Enqueue(FetchPartAsync(loop, leader, requester, manifest, asked, length, cancellationToken));
                asked += length;
            }

            if (!inFlight.TryDequeue(out Task<Result<SharedBuffer>>? next))
            {
                return failed;
            }

            try
            {
                Result<SharedBuffer> response = await next;
                if (!response.TryGet(out SharedBuffer? bytes, out Error error))
                {
                    failed ??= error;
                    continue;
                }

                using (bytes)
                {
                    if (failed is null)
                    {
                        await environment.Readers.RunAsync(() =>
                        {
                            incoming.Write(bytes.Span[SegmentFetchCodec.PartHead..]);
                            return true;
                        });
                        environment.Metrics.Shipped(bytes.Length - SegmentFetchCodec.PartHead);
                    }
                }
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                failed ??= new Error(ErrorCode.ShuttingDown, "the node is shutting down");
            }
            catch (IOException failure)
            {
                failed ??= new Error((failure as Storage.Directories.DiskFullException)?.Code ?? ErrorCode.StorageFailure, failure.Message);
            }
        }
    }

    /// <summary>Fetches one chunk, retrying transient errors so that completed chunks need not be fetched again.</summary>
    private async Task<Result<SharedBuffer>> FetchPartAsync(
        PartitionLoop loop,
        NodeId leader,
        SegmentRequester requester,
        SegmentManifest manifest,
        long position,
        int length,
        CancellationToken cancellationToken
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            if (loop.Status.FollowedEpoch != requester.LeaderEpoch)
            {
                return new Error(ErrorCode.NotLeader, $"this node no longer follows {leader} in epoch {requester.LeaderEpoch}");
            }

            if (loop.Synchronized.IsBeingAdded)
            {
                await throttle.AdmitInAsync(length, cancellationToken);
            }

            Result<SharedBuffer> response = await CallAsync(
                leader,
                SegmentFetchCodec.EncodePartRequest(requester, manifest, position, length),
                cancellationToken
            );
            if (response.TryGet(out SharedBuffer? bytes, out Error error))
            {
                if (SegmentFetchCodec.CheckPart(bytes.Span, length) is not { } damaged)
                {
                    return bytes;
                }

                bytes.Release();
                error = damaged;
            }

            bool mayPass =
                error.Code
                is ErrorCode.Unreachable
                    or ErrorCode.Overloaded
                    or ErrorCode.OutcomeUnknown
                    or ErrorCode.Timeout
                    or ErrorCode.MalformedRequest;
            if (!mayPass || attempt == MaxAttempts)
            {
                return error;
            }

            await Task.Delay(options.RetryBackoff, environment.Time, cancellationToken);
        }
    }

    private ValueTask<Result<SharedBuffer>> CallAsync(NodeId leader, SharedBuffer request, CancellationToken cancellationToken) =>
        peers.CallAsync(leader, PeerMessageKind.SegmentFetch, PeerChannel.Bulk, request, options.FetchTimeout, cancellationToken);
}
