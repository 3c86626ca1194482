using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// A batch of independent transaction changes that share one log entry and one flush. Each is applied or rejected individually, in order.
/// </summary>
/// <param name="At">The time on the proposer's clock.</param>
public sealed record AlterTransactionsCommand(IReadOnlyList<TransactionChange> Changes, UnixMillis At) : MetadataCommand
{
    /// <summary>
    /// With at most <see cref="TransactionImage.MaxPartitions"/> partitions in total, this limit keeps a command below 512 KiB.
    /// </summary>
    public const int MaxChanges = 1000;

    internal static bool HaveCreators(IReadOnlyList<TransactionChange> changes) =>
        changes.Any(static change => change is TransactionChange.Begin begin && begin.Creator != Creator.None);

    public override Error? Validate()
    {
        int partitions = 0;
        bool isFine = !At.IsNone && Changes.Count is >= 1 and <= MaxChanges;
        for (int i = 0; isFine && i < Changes.Count; i++)
        {
            isFine = Changes[i].IsValid;
            partitions += Changes[i] is TransactionChange.Register register ? register.Partitions.Count : 0;
        }

        return isFine && partitions <= TransactionImage.MaxPartitions
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"{Changes.Count} transaction changes with {partitions} partitions at {At} are inconsistent"
            );
    }
}
