using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Pending;

namespace GoQueue.Partitions.Parts;

/// <summary>
/// One part of the partition state, with its own snapshot section. It changes only by applying batches, uses no clock, randomness or I/O,
/// and never throws because of batch content. Equal logs give equal sections.
/// </summary>
internal interface IStatePart
{
    /// <summary>The section number, which is never reused.</summary>
    short Section { get; }

    /// <summary>The newest section version. The part also reads earlier versions.</summary>
    short SectionVersion { get; }

    /// <summary>
    /// The version to write for the current state. An earlier one is used when it suffices, so that older releases can read it.
    /// </summary>
    short WrittenVersion => SectionVersion;

    /// <summary>Whether no record has ever affected the part, so that it needs no section.</summary>
    bool IsUnused => false;

    /// <summary>The part's long-lived entries, partly stored in files; null if the part is entirely in memory.</summary>
    PendingSeals? Pending => null;

    /// <summary>Whether compaction keeps the batches that define this part, so that snapshot records omit it.</summary>
    bool IsKeptByCompaction => false;

    /// <summary>Returns whether the part handles this state record type.</summary>
    bool Takes(short recordType);

    /// <summary>Called for every batch in log order, before the batch's state records are applied.</summary>
    void Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch);

    /// <summary>Applies one of the part's state records. Returns false, with no change, if it is malformed.</summary>
    bool TryApply(in StateRecord record);

    /// <summary>
    /// Captures the section, to be written once on any thread while the state keeps changing. Must be fast regardless of size.
    /// </summary>
    Action<IBufferWriter<byte>> Freeze();

    /// <summary>Loads a section into the empty part. Returns false if it is malformed; the part must then be discarded.</summary>
    bool TryRead(short version, ReadOnlySpan<byte> section);
}
