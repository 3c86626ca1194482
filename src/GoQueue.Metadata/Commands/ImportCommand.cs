using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Atomically adds entries of a backup to the metadata. Quotas, schema modes and compatibility levels do not apply.</summary>
/// <param name="Entries">Metadata snapshots that each hold one item (<see cref="Backups.BackupEntries"/>).</param>
public sealed record ImportCommand(IReadOnlyList<ReadOnlyMemory<byte>> Entries) : MetadataCommand
{
    public const int MaxEntries = 1000;

    /// <summary>Fits the largest schema, and one message between the members of the metadata quorum.</summary>
    public const int MaxBytes = (4 << 20) - (256 << 10);

    public override Error? Validate() =>
        Entries.Count is >= 1 and <= MaxEntries && Entries.Sum(static entry => (long)entry.Length) <= MaxBytes
            ? null
            : new Error(ErrorCode.InvalidArgument, $"an import must have 1 to {MaxEntries} entries with at most {MaxBytes} bytes in total");
}
