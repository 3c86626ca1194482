using Google.Protobuf.Collections;
using GoQueue.Broker.Backups;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>Translates the import calls of a restore.</summary>
internal sealed class RestoreService(BrokerPorts broker)
{
    private RestoreRequests Restores => broker.Api.Restores;

    public async ValueTask<Result<V1.BackupsImportMetadataResponse>> ImportMetadataAsync(
        V1.BackupsImportMetadataRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<string[]> imported = await Restores.ImportMetadataAsync(
            [.. request.Entries.Select(static entry => entry.Memory)],
            request.Prefix,
            TopicId.TryParse(request.TopicId, out TopicId topic) ? topic : null,
            request.ValidateOnly,
            cancellationToken
        );
        return imported.IsOk ? new V1.BackupsImportMetadataResponse { Warnings = { imported.Value } } : imported.Error;
    }

    public async ValueTask<Result<V1.BackupsPlanTopicResponse>> PlanAsync(
        V1.BackupsPlanTopicRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<RestorePlan> planned = await Restores.PlanAsync(
            request.BackupId,
            request.Entry.Memory,
            request.Prefix,
            request.ValidateOnly,
            cancellationToken
        );
        return planned.TryGet(out RestorePlan? plan, out Error error)
            ? new V1.BackupsPlanTopicResponse
            {
                TopicId = plan.Id.ToString(),
                Restored = plan.IsRestored,
                Partitions = { plan.Partitions.Select(ToWire) },
                SegmentBytes = plan.SegmentBytes,
                Warnings = { plan.Warnings },
            }
            : error;
    }

    public async ValueTask<Result<V1.BackupsOpenPartitionResponse>> OpenAsync(
        V1.BackupsOpenPartitionRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<long> position = ParseTarget(request.Target).TryGet(out (TopicPartition Partition, NodeList InSync) target, out Error error)
            ? await Restores.OpenAsync(
                target.Partition,
                target.InSync,
                request.SegmentBytes,
                request.Groups,
                request.Prefix,
                cancellationToken
            )
            : error;
        return position.IsOk ? new V1.BackupsOpenPartitionResponse { Position = ToWire(position.Value) } : position.Error;
    }

    public async ValueTask<Result<V1.BackupsImportPartitionResponse>> WriteAsync(
        V1.BackupsImportPartitionRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<long> position = ParseTarget(request.Target).TryGet(out (TopicPartition Partition, NodeList InSync) target, out Error error)
            ? await Restores.WriteAsync(target.Partition, target.InSync, request.Position, request.Data.Memory, cancellationToken)
            : error;
        return position.IsOk ? new V1.BackupsImportPartitionResponse { Position = ToWire(position.Value) } : position.Error;
    }

    public async ValueTask<Result<V1.BackupsCommitTopicResponse>> CommitAsync(
        V1.BackupsCommitTopicRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!BackupService.ParseTopic(request.TopicId).TryGet(out TopicId id, out Error error))
        {
            return error;
        }

        List<RestoreReplicas> placement = [];
        foreach (V1.RestoreReplicas partition in request.Partitions)
        {
            if (!ParseNodes(partition.Replicas).TryGet(out NodeList? replicas, out error))
            {
                return error;
            }

            NodeList inSync = replicas.Where(node => partition.InSync.Contains(node.Value));
            if (inSync.Count == 0)
            {
                return new Error(ErrorCode.InvalidArgument, $"partition {placement.Count} has no in-sync replica");
            }

            placement.Add(new RestoreReplicas(replicas, inSync));
        }

        return
            await Restores.CommitAsync(
                id,
                request.Entry.Memory,
                request.Prefix,
                placement,
                request.Acls.Select(static acl => acl.Memory),
                cancellationToken
            )
                is { } failure
            ? failure
            : new V1.BackupsCommitTopicResponse();
    }

    public async ValueTask<Result<V1.BackupsCancelTopicResponse>> CancelAsync(
        V1.BackupsCancelTopicRequest request,
        CancellationToken cancellationToken
    ) =>
        BackupService.ParseTopic(request.TopicId).TryGet(out TopicId id, out Error error)
        && (await Restores.CancelAsync(id, cancellationToken)).TryGet(out string[]? warnings, out error)
            ? new V1.BackupsCancelTopicResponse { Warnings = { warnings } }
            : error;

    private Result<(TopicPartition Partition, NodeList InSync)> ParseTarget(V1.RestorePartition? target) =>
        target is null ? new Error(ErrorCode.InvalidArgument, "the request has no target")
        : BackupService.ParsePartition(target.TopicId, target.Partition).TryGet(out TopicPartition partition, out Error error)
        && ParseNodes(target.InSync).TryGet(out NodeList? nodes, out error)
            ? (partition, nodes)
        : error;

    private Result<NodeList> ParseNodes(RepeatedField<string> names) =>
        names.Count is >= 1 and <= PartitionImage.MaxReplicas
        && names.All(name => name == broker.Self.Value || broker.Image.TryGetBroker(new NodeId(name), out _))
            ? NodeList.From(names.Distinct(StringComparer.Ordinal).Select(static name => new NodeId(name)))
            : new Error(ErrorCode.InvalidArgument, $"a partition needs 1 to {PartitionImage.MaxReplicas} replicas on registered nodes");

    private static V1.RestoreReplicas ToWire(RestoreReplicas nodes) =>
        new()
        {
            Replicas = { nodes.Replicas.Select(static node => node.Value) },
            InSync = { nodes.InSync.Select(static node => node.Value) },
        };

    private static long ToWire(long position) => position == RestoreRequests.Complete ? -1 : position;
}
