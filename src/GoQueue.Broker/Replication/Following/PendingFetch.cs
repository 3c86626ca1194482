using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions;
using GoQueue.Partitions.Pending;
using GoQueue.Replication.Wire;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Replication.Following;

/// <summary>
/// Copies the pending files that a snapshot needs from the leader into a staging directory, which becomes the new log's directory. Skips
/// what earlier attempts copied.
/// </summary>
internal sealed class PendingFetch(
    ReplicationOptions options,
    BrokerEnvironment environment,
    IPeerTransport peers,
    ReassignmentThrottle throttle
)
{
    private const int PartBytes = 1 << 20;

    /// <summary>Copies the files. Returns None on success or if none is needed.</summary>
    public async ValueTask<Error> RunAsync(
        PartitionLoop loop,
        NodeId leader,
        LeaderEpoch epoch,
        PartitionState snapshot,
        Func<ILogDirectory> openAside,
        CancellationToken cancellationToken
    )
    {
        SegmentRequester requester = new(loop.Partition, epoch, environment.Registration.Value);
        LogIdentity identity = LogIdentity.Of(loop.Partition);
        try
        {
            foreach ((short part, PendingSeals entries) in snapshot.Pending.Where(static part => !part.Entries.IsInMemory))
            {
                Result<SharedBuffer> response = await CallAsync(
                    leader,
                    PendingFetchCodec.EncodeListRequest(requester, part, entries.SealCount),
                    cancellationToken
                );
                if (!response.TryGet(out SharedBuffer? bytes, out Error error))
                {
                    return error;
                }

                IReadOnlyList<PendingManifest>? files;
                using (bytes)
                {
                    if (!PendingFetchCodec.DecodeList(bytes.Span).TryGet(out files, out error))
                    {
                        return error;
                    }
                }

                ILogDirectory aside = await environment.Readers.RunAsync(openAside);
                foreach (PendingManifest file in files)
                {
                    if (
                        await TakeAsync(loop, leader, requester, identity, aside, file, cancellationToken) is
                        { Code: not ErrorCode.None } failed
                    )
                    {
                        return failed;
                    }
                }
            }

            return default;
        }
        catch (IOException failure)
        {
            return new Error(failure is DiskFullException ? ErrorCode.DiskFull : ErrorCode.StorageFailure, failure.Message);
        }
    }

    private async ValueTask<Error> TakeAsync(
        PartitionLoop loop,
        NodeId leader,
        SegmentRequester requester,
        LogIdentity identity,
        ILogDirectory aside,
        PendingManifest file,
        CancellationToken cancellationToken
    )
    {
        PendingFileDescription described = new(file.Part, file.First, file.Last, file.SizeBytes, file.Checksum);
        if (await environment.Readers.RunAsync(() => IncomingPendingFile.Exists(aside, identity, described)))
        {
            return default;
        }

        using IncomingPendingFile incoming = await environment.Readers.RunAsync(() => new IncomingPendingFile(aside, identity, described));
        while (incoming.Position < file.SizeBytes)
        {
            int length = (int)
                Math.Min(loop.Synchronized.IsBeingAdded ? throttle.PartBytes(PartBytes) : PartBytes, file.SizeBytes - incoming.Position);
            if (loop.Synchronized.IsBeingAdded)
            {
                await throttle.AdmitInAsync(length, cancellationToken);
            }

            Result<SharedBuffer> response = await CallAsync(
                leader,
                PendingFetchCodec.EncodePartRequest(requester, file, incoming.Position, length),
                cancellationToken
            );
            if (!response.TryGet(out SharedBuffer? bytes, out Error error))
            {
                return error;
            }

            using (bytes)
            {
                if (SegmentFetchCodec.CheckPart(bytes.Span, length) is { } damaged)
                {
                    return damaged;
                }

                await environment.Readers.RunAsync(() =>
                {
                    incoming.Write(bytes.Span[SegmentFetchCodec.PartHead..]);
                    return true;
                });
                environment.Metrics.Shipped(length);
            }
        }

        return await environment.Readers.RunAsync(incoming.TryComplete)
            ? default
            : new Error(ErrorCode.CorruptLog, $"a pending-state file of {loop.Partition} does not match the description from {leader}");
    }

    private ValueTask<Result<SharedBuffer>> CallAsync(NodeId leader, SharedBuffer request, CancellationToken cancellationToken) =>
        peers.CallAsync(leader, PeerMessageKind.SegmentFetch, PeerChannel.Bulk, request, options.FetchTimeout, cancellationToken);
}
