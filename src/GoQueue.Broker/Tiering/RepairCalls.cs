using System.Buffers;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Lets a leader have a range repaired from another copy. Replicas evict at different times, and a new replica starts at the tiered end.
/// The last local copy can therefore be a follower, or a log that any node has set aside or quarantined. Thread-safe.
/// </summary>
internal sealed class RepairCalls(
    TieredStorage storage,
    BrokerEnvironment environment,
    IPeerTransport peers,
    PartitionTable partitions,
    IMetadataLog metadata
)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim keptLogs = new(1, 1); // a log must not be opened twice

    public void Register()
    {
        peers.OnCall(PeerMessageKind.RangeRepair, HandleAsync);
        storage.RepairElsewhere = RequestAsync;
    }

    private async Task<bool> RequestAsync(PartitionLoop loop, Offset offset, CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        if (image.Level < FeatureLevel.Repairs || loop.LeadingEpoch == LeaderEpoch.None)
        {
            return false;
        }

        Request request = new(loop.Partition, offset, loop.Tier.Manifest);
        foreach (BrokerImage broker in image.Brokers.Where(one => !one.IsFenced && one.Node != peers.Self))
        {
            Result<SharedBuffer> reply = await peers.CallAsync(
                broker.Node,
                PeerMessageKind.RangeRepair,
                PeerChannel.Request,
                request.Encode(),
                CallTimeout,
                cancellationToken
            );
            if (reply.IsOk)
            {
                reply.Value.Release();
                return true;
            }
        }

        return await RepairFromKeptLogsAsync(request, cancellationToken);
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (Request.Read(message.Payload.Span) is not { } request)
        {
            return new Error(ErrorCode.MalformedRequest, "the request for a range repair is malformed");
        }

        bool isRepaired =
            (
                partitions.TryGet(request.Partition, out PartitionLoop? loop, out _)
                && await new RangeRepair(storage, environment, loop) { Listed = request.Manifest }.RunLocallyAsync(
                    request.Offset,
                    cancellationToken
                )
                    is { IsOk: true }
            ) || await RepairFromKeptLogsAsync(request, cancellationToken);
        return isRepaired ? new PeerReply(SharedBuffer.CopyOf([])) : RangeStore.Unavailable("this node cannot upload the range again");
    }

    private async Task<bool> RepairFromKeptLogsAsync(Request request, CancellationToken cancellationToken)
    {
        await keptLogs.EnterAsync(cancellationToken);
        try
        {
            foreach (ILogDirectory kept in await environment.Readers.RunAsync(() => partitions.ListKeptLogs(request.Partition)))
            {
                if (await RepairFromAsync(kept, request, cancellationToken))
                {
                    return true;
                }
            }

            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false; // an operator may be deleting the directory
        }
        finally
        {
            keptLogs.Release();
        }
    }

    private async Task<bool> RepairFromAsync(ILogDirectory kept, Request request, CancellationToken cancellationToken)
    {
        using PartitionLog log = await environment.Readers.RunAsync(() =>
            PartitionLog.Open(kept, LogIdentity.Of(request.Partition), new PartitionLogOptions(), UnixMillis.From(environment.Time))
        );
        PartitionTier tier = await environment.Readers.RunAsync(() =>
        {
            log.Flush();
            PartitionFold fold = new(request.Partition, log, NullLogger.Instance);
            fold.Files.Dispose();
            return fold.Tier;
        });
        RangeRepair repair = new(storage, environment, request.Partition, tier) { Listed = request.Manifest };
        return (await repair.RunLocallyAsync(request.Offset, cancellationToken)).IsOk;
    }

    /// <param name="Manifest">The leader's manifest, because the other copy may have missed uploads.</param>
    private sealed record Request(TopicPartition Partition, Offset Offset, TierManifest Manifest)
    {
        public static Request? Read(ReadOnlySpan<byte> bytes)
        {
            FieldReader from = new(bytes);
            TopicPartition partition = new(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()));
            Request request = new(partition, new Offset(from.ReadNumber()), TierManifest.Read(ref from));
            return from.IsAtEnd ? request : null;
        }

        public SharedBuffer Encode()
        {
            ArrayBufferWriter<byte> to = new();
            to.WriteGuid(Partition.Topic.Value);
            to.WriteInt32(Partition.Partition.Value);
            to.WriteInt64(Offset.Value);
            Manifest.Write(to);
            return SharedBuffer.CopyOf(to.WrittenSpan);
        }
    }
}
