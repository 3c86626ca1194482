using GoQueue.Core;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Recovery;

/// <summary>The result of <see cref="LogOpener"/>: at least one segment, with the last ready for appends.</summary>
internal sealed record RecoveredLog(
    Segment[] Segments,
    Offset End,
    FlushCheckpoint Checkpoint,
    LeaderEpochs Epochs,
    CleanerState Cleaner,
    bool HasCleanMarker,
    LogRecovery Report
);
