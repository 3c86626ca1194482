using GoQueue.Core;

namespace GoQueue.Storage.Journal;

/// <summary>The sizes of a node's <see cref="SharedJournal"/>.</summary>
public sealed record JournalOptions
{
    /// <summary>The maximum size of all journal files, which bounds the replay after a crash. Default 512 MiB; at least 64 KiB.</summary>
    public long MaxBytes { get; init; } = 512L << 20;

    /// <summary>
    /// The memory for journaled batches that are not yet in their segments. Default 128 MiB. More memory makes segment writes larger.
    /// </summary>
    public long BufferBytes { get; init; } = 128L << 20;

    /// <summary>Appends of at least this size go directly to their segment, so they are written once. Default 64 KiB.</summary>
    public int DirectBytes { get; init; } = 64 << 10;

    internal JournalBugs Bugs { get; init; }

    internal int FileBytes => (int)Math.Min(MaxBytes / 4, 16 << 20) / JournalFrame.BlockBytes * JournalFrame.BlockBytes;

    internal int MaxFiles => (int)(MaxBytes / FileBytes);

    /// <summary>A frame takes no further entry at this size. With its last entry and the previous table, it still fits a file.</summary>
    internal int FrameBytes => FileBytes / 8;

    /// <summary>A log with this many buffered bytes flushes its segment instead of adding another entry.</summary>
    internal int TailBytes => Math.Min(FileBytes / 4, 512 << 10);

    internal bool Has(JournalBugs bug) => DeliberateBugSwitch.IsOn && (Bugs & bug) != 0;
}
