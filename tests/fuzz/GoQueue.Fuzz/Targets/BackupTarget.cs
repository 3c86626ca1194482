using System.Buffers;
using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Fuzz.Targets;

/// <summary>Reads arbitrary bytes as an exported partition, and as each message of a backup or restore.</summary>
internal sealed class BackupTarget : IFuzzTarget
{
    private static readonly UnixMillis Time = new(1_700_000_000_000);
    private static readonly GroupId Group = new(new Guid(1, 0, 0, new byte[8]));
    private static readonly TopicPartition Partition = new(new TopicId(Group.Value), new PartitionIndex(0));
    private static readonly ImportOptions Options = new(
        1 << 20,
        KeepsSchedules: false,
        new Dictionary<string, GroupId>(StringComparer.Ordinal) { ["g"] = Group }
    );

    public string Name => "backup";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        Export(),
        new CutManifest(MetadataImage.Empty, [PartitionCopy.Empty(Partition)]).Encode().ToArray(),
        new CopyCall(CopyStep.Begin, "file:///b", default, 1, PartitionCopy.Empty(Partition) with { State = [default], Log = [default] })
            .Encode()
            .ToArray(),
        Options.Encode().ToArray(),
        new ExportPosition(LeaderEpoch.Zero, Offset.Zero, default, Offset.None, 0, [new(3, 1, 1, 100, 7)]).ToToken().ToArray(),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        _ = (ExportChunk.Read(input), ExportPosition.Read(input), ImportOptions.Read(input), StagingCall.Read(input));
        _ = (CutManifest.Read(input), CopyCall.Read(input), BackupJobRequest.Read(input), BackupReport.Read(input));
        try
        {
            using PartitionImport import = new(Partition, new VirtualDisk().Root, Options, TimeProvider.System, NullLogger.Instance);
            import.Write(input);
        }
        catch (Exception rejection) when (rejection is InvalidDataException or NewerFormatException)
        {
            // The input is not a valid export.
        }
    }

    private static byte[] Export()
    {
        using SharedBuffer batch = CursorRecords.Opened(Group, Offset.Zero, 0, Time);
        Core.Records.RecordBatchHeader.Stamp(batch.Span, new Offset(4), LeaderEpoch.Zero);
        PartitionState state = new();
        state.Apply(batch.Span);
        Offset end = new(5);
        ArrayBufferWriter<byte> frames = new();
        frames.WriteFrame(FrameType.Cursor, to =>
        {
            to.WriteName("g");
            SavedCursor.Write(state.Cursors.All.Single().Value, to);
        });
        frames.WriteFrame(FrameType.Head, to =>
            to.WriteHead(new ExportHead(Partition, new Offset(4), new EpochStart(LeaderEpoch.Zero, Offset.Zero), end, end, Time))
        );
        frames.WriteFrame(FrameType.State, state.Snapshot(end).Write().Span);
        frames.WriteFrame(FrameType.Batches, batch.Span);
        frames.WriteFrame(FrameType.End, to => to.WriteInt64(end.Value));
        return frames.WrittenSpan.ToArray();
    }
}
