using Google.Protobuf;
using GoQueue.Broker.Backups;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>Translates the export calls of a backup.</summary>
internal sealed class BackupService(BrokerPorts broker)
{
    private const int PageBytes = 2 << 20;

    public async ValueTask<Result<V1.BackupsExportMetadataResponse>> ExportMetadataAsync(
        V1.BackupsExportMetadataRequest request,
        CancellationToken cancellationToken
    )
    {
        BackupEntryKind kind = (BackupEntryKind)request.Kind;
        if (kind == BackupEntryKind.None || !Enum.IsDefined(kind))
        {
            return new Error(ErrorCode.InvalidArgument, $"{(int)kind} is not a kind of backup entry");
        }

        if (!(await broker.Api.Backups.ReadMetadataAsync(cancellationToken)).TryGet(out MetadataImage? image, out Error error))
        {
            return error;
        }

        V1.BackupsExportMetadataResponse response = new() { Omitted = { BackupOmissions.All } };
        int bytes = 0;
        foreach ((string name, MetadataImage item) in BackupEntries.List(image, kind, request.After).TakeWhile(_ => bytes < PageBytes))
        {
            V1.BackupEntry entry = new() { Name = name, Data = UnsafeByteOperations.UnsafeWrap(BackupEntries.Encode(item, image.Level)) };
            if (item.Topics is [TopicImage topic])
            {
                (entry.TopicId, entry.Partitions) = (topic.Id.ToString(), topic.Partitions.Count);
            }
            else if (kind == BackupEntryKind.Offsets)
            {
                (entry.TopicId, entry.Group) = (item.Offsets.Of(item.Groups[0].Id).First().Partition.Topic.ToString(), item.Groups[0].Name);
            }

            response.Entries.Add(entry);
            bytes += entry.Data.Length;
        }

        return response;
    }

    public async ValueTask<Result<V1.BackupsExportPartitionResponse>> ExportPartitionAsync(
        V1.BackupsExportPartitionRequest request,
        CancellationToken cancellationToken
    ) =>
        ParsePartition(request.TopicId, request.Partition).TryGet(out TopicPartition partition, out Error error)
        && (await broker.Api.Backups.ExportPartitionAsync(partition, request.Groups, request.PageToken.Memory, cancellationToken)).TryGet(
            out ExportChunk? chunk,
            out error
        )
            ? new V1.BackupsExportPartitionResponse
            {
                Data = UnsafeByteOperations.UnsafeWrap(chunk.Data),
                NextPageToken = UnsafeByteOperations.UnsafeWrap(chunk.Next),
                Groups = { chunk.Groups },
                Messages = chunk.Messages,
                DelayedMessages = chunk.DelayedMessages,
                Schedules = chunk.Schedules,
            }
            : error;

    public static Result<TopicId> ParseTopic(string id) =>
        TopicId.TryParse(id, out TopicId topic) && topic != default
            ? topic
            : new Error(ErrorCode.InvalidArgument, "a topic id must have 32 hexadecimal digits");

    public static Result<TopicPartition> ParsePartition(string topicId, int partition) =>
        !ParseTopic(topicId).TryGet(out TopicId topic, out Error error) ? error
        : partition is < 0 or >= PartitionLayout.MaxPartitions
            ? new Error(ErrorCode.InvalidArgument, $"{partition} is not a partition number")
        : new TopicPartition(topic, new PartitionIndex(partition));
}
