using System.Buffers;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Exports the group cursors of a partition. A backup reads all cursors before any log. Whatever a consumer published or dead-lettered
/// before it settled a message is therefore in the backup, or else the message is redelivered.
/// </summary>
internal static class CursorExport
{
    private const int TokenBytes = 16;

    /// <param name="token">The id of the last exported group; empty for the first chunk.</param>
    public static async ValueTask<Result<ExportChunk>> ReadAsync(
        PartitionLoop partition,
        IMetadataLog metadata,
        ReadOnlyMemory<byte> token,
        CancellationToken cancellationToken
    )
    {
        if (token.Length is not (0 or TokenBytes))
        {
            return new Error(ErrorCode.InvalidArgument, "the page token is malformed");
        }

        // Confirming leadership also brings this node's metadata up to date.
        if (
            !(await partition.OffsetsAsync(cancellationToken)).TryGet(out _, out Error error)
            || !(await partition.InspectAsync(static state => state.Cursors.All.ToArray())).TryGet(
                out KeyValuePair<GroupId, GroupCursor>[]? cursors,
                out error
            )
        )
        {
            return error;
        }

        GroupId after = token.IsEmpty ? default : new GroupId(new Guid(token.Span));
        MetadataImage image = metadata.Image;
        ArrayBufferWriter<byte> data = new();
        List<string> names = [];
        foreach ((GroupId id, GroupCursor cursor) in cursors.Where(one => one.Key.CompareTo(after) > 0).OrderBy(static one => one.Key))
        {
            if (image.TryGetGroup(id, out GroupImage? group))
            {
                names.Add(group.Name);
                data.WriteFrame(FrameType.Cursor, to =>
                {
                    to.WriteName(group.Name);
                    SavedCursor.Write(cursor, to);
                });
            }

            if (data.WrittenCount >= ExportChunk.TargetBytes)
            {
                return new ExportChunk(data.WrittenMemory, id.Value.ToByteArray()) { Groups = names };
            }
        }

        return new ExportChunk(data.WrittenMemory, default) { Groups = names };
    }
}
