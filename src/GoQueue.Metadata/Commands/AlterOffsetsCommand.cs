using GoQueue.Core;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Metadata.Commands;

/// <summary>A batch of offset changes, each of which is applied or rejected individually. Requires format level 2.</summary>
public sealed record AlterOffsetsCommand(IReadOnlyList<OffsetChange> Changes) : MetadataCommand
{
    /// <summary>The limit on the total <see cref="OffsetChange.Bytes"/>. One change can cover the 20,000 partitions of a group.</summary>
    public const int MaxBytes = 2 << 20;

    public override Error? Validate() =>
        Changes.Sum(static change => change.Bytes) > MaxBytes
            ? new Error(ErrorCode.MessageTooLarge, $"an offset commit is limited to {MaxBytes} bytes")
        : Changes.Count > 0 && Changes.All(IsValid) ? null
        : new Error(ErrorCode.InvalidArgument, "the offset changes are empty or out of bounds");

    private static bool IsValid(OffsetChange change) =>
        Enum.IsDefined(change.Kind)
        && (change.Transaction == Transactions.TransactionId.None || (change.Kind == OffsetChangeKind.Commit && !change.Transaction.IsNone))
        && change.Offsets.All(static offset => offset.Metadata.Length <= StoredOffset.MaxMetadataLength);
}
