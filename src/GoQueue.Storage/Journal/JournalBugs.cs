namespace GoQueue.Storage.Journal;

/// <summary>Bugs that tests inject to prove that they detect them. Configuration cannot enable them (ADR 0015).</summary>
[Flags]
internal enum JournalBugs
{
    None = 0,

    /// <summary>A frame counts as durable without an fsync.</summary>
    AckBeforeFrameFlush = 1 << 0,

    /// <summary>A journal file is reused although segments still lack its entries.</summary>
    ReuseBeforeSegmentFlush = 1 << 1,

    /// <summary>Replay includes the entries from before a log was truncated or replaced.</summary>
    ReplayAfterTruncation = 1 << 2,
}
