using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Offsets;

/// <summary>
/// The state transitions of stored offsets. Commits share one log with rebalances and transaction decisions, so fencing is exact.
/// </summary>
internal static class OffsetRules
{
    /// <summary>Leaves the image version unchanged, so that commits do not wake the watchers of topics, brokers and groups.</summary>
    public static (MetadataImage Image, MetadataOutcome Outcome) Apply(MetadataImage image, AlterOffsetsCommand command)
    {
        Error[] errors = new Error[command.Changes.Count];
        OffsetRegistry offsets = image.Offsets;
        for (int i = 0; i < errors.Length; i++)
        {
            offsets = Apply(image, offsets, command.Changes[i]).TryGet(out OffsetRegistry? after, out errors[i]) ? after : offsets;
        }

        return (image with { Offsets = offsets }, new MetadataOutcome.OffsetsAltered(errors));
    }

    /// <summary>Applies the effects of any other command: ended transactions, deleted groups and permanently deleted topics.</summary>
    public static MetadataImage Follow(MetadataImage before, MetadataImage after, MetadataOutcome outcome)
    {
        OffsetRegistry offsets = after.Offsets;
        if (outcome is MetadataOutcome.TransactionsAltered altered && offsets.HasPending)
        {
            foreach (TransactionImage now in altered.Results.Where(static result => result.IsOk).Select(static result => result.Value))
            {
                offsets = before.Transactions.TryGet(now.Name, out TransactionImage? was) ? Resolve(offsets, was.Current, now) : offsets;
            }
        }
        else if (outcome is MetadataOutcome.GroupDeleted deleted)
        {
            offsets = offsets.Remove(offsets.EntriesOf(deleted.Group.Id));
        }
        else if (offsets.Bytes > 0 && after.Version != before.Version)
        {
            offsets = offsets.Remove(after.Registry.DeletedSince(before.Version).SelectMany(after.Offsets.EntriesOf));
        }

        return ReferenceEquals(offsets, after.Offsets) ? after : after with { Offsets = offsets };
    }

    /// <summary>Applies or discards the pending offsets of a transaction if it has ended.</summary>
    private static OffsetRegistry Resolve(OffsetRegistry offsets, TransactionId transaction, TransactionImage now)
    {
        if (now.Current == transaction)
        {
            return offsets;
        }

        bool isCommitted = now.Ended == transaction && now.EndedAs == TransactionEnd.Committed;
        foreach (StoredOffset pending in offsets.EntriesOf(transaction.Producer))
        {
            offsets = offsets.Remove(pending);
            // As in Kafka, the order of the offset commits counts, not the time at which the transaction ends.
            if (isCommitted && pending.Sequence > (offsets.Find(pending.Group, pending.Partition)?.Sequence ?? 0))
            {
                offsets = offsets.Put(pending with { Transaction = TransactionId.None });
            }
        }

        return offsets;
    }

    private static Result<OffsetRegistry> Apply(MetadataImage image, OffsetRegistry offsets, OffsetChange change)
    {
        if (!image.TryGetGroup(change.Group, out GroupImage? group))
        {
            return new Error(ErrorCode.UnknownGroup, $"no group has the id {change.Group}");
        }

        if (change.Kind == OffsetChangeKind.Delete)
        {
            return change.Offsets.Aggregate(offsets, (rest, deleted) =>
                rest.Remove(rest.EntriesOf(group.Id, deleted.Partition).Where(entry => entry.Sequence <= change.SeenSequence))
            );
        }

        if (image.Level >= FeatureLevel.ConditionalOffsetMoves && IsOutdatedMove(offsets, change))
        {
            return offsets;
        }

        return
            change.Kind == OffsetChangeKind.Commit
            && (CheckTransaction(image, change.Transaction) ?? CheckMember(group, change)) is { } rejection
            ? rejection
            : Store(image, offsets with { Sequence = offsets.Sequence + 1 }, change);
    }

    /// <summary>Retention moves the offset that it has seen. The move must not supersede the commit of an open transaction.</summary>
    private static bool IsOutdatedMove(OffsetRegistry offsets, OffsetChange change) =>
        change is { Kind: OffsetChangeKind.Reset, SeenSequence: < long.MaxValue }
        && change.Offsets.Any(moved =>
            offsets.EntriesOf(change.Group, moved.Partition).Max(static entry => (long?)entry.Sequence) != change.SeenSequence
        );

    private static Result<OffsetRegistry> Store(MetadataImage image, OffsetRegistry before, OffsetChange change)
    {
        OffsetRegistry after = before;
        foreach (StoredOffset offset in change.Offsets)
        {
            if (!image.TryGetPartition(offset.Partition, out _))
            {
                return new Error(ErrorCode.UnknownPartition, $"partition {offset.Partition} does not exist");
            }

            if (
                before.Find(change.Group, offset.Partition) is { } known
                && known.Sequence > change.SeenSequence
                && known.Offset > offset.Offset
            )
            {
                return new Error(ErrorCode.OffsetNotAvailable, $"a concurrent commit advanced partition {offset.Partition}; retry");
            }

            after = after.Put(offset with { Group = change.Group, Sequence = before.Sequence, Transaction = change.Transaction });
        }

        return after.Bytes <= OffsetRegistry.MaxBytes
            ? after
            : new Error(ErrorCode.QuotaExceeded, $"committed offsets are limited to {OffsetRegistry.MaxBytes} bytes; delete unused groups");
    }

    private static Error? CheckTransaction(MetadataImage image, TransactionId id) =>
        id.IsNone ? null
        : !image.Transactions.TryGet(id.Producer, out TransactionImage? known)
            ? new Error(ErrorCode.UnknownTransaction, $"no transactional id has the producer id {id.Producer}")
        : known.Current == id && known.State == TransactionState.Ongoing ? null
        : known.CheckUse(id) ?? new Error(ErrorCode.TransactionEnded, $"transaction {id} of {known.Name} is not open");

    private static Error? CheckMember(GroupImage group, OffsetChange change)
    {
        // Transactional producers older than KIP-447 do not identify the member.
        bool isKnown =
            change.Member == 0 ? group.Members.Count == 0 || !change.Transaction.IsNone : group.TryGetMember(change.Member, out _);
        if (!isKnown)
        {
            return new Error(ErrorCode.UnknownMember, $"the committer is not a member of group {group.Name}");
        }

        return change.Member == 0 ? null
            : !IsCurrent(group, change)
                ? new Error(ErrorCode.FencedMember, $"generation {change.Generation} of group {group.Name} is not current")
            : group.Protocol?.Phase == RebalancePhase.Completing && change.Transaction.IsNone
                ? new Error(ErrorCode.PreconditionFailed, $"group {group.Name} is waiting for its assignment")
            : null;
    }

    /// <summary>
    /// With broker-side assignment, members learn of a new epoch at different times. An older epoch is therefore fenced only in partitions
    /// that another member has received since. A partition of a native member accepts no commits from other members.
    /// </summary>
    private static bool IsCurrent(GroupImage group, OffsetChange change) =>
        group.Protocol is { Generation: > 0 and int generation }
            ? change.Generation == generation
            : change.Generation >= 0
                && change.Generation <= group.Epoch
                && change
                    .Offsets.Select(offset => group.OwnerOf(offset.Partition))
                    .All(owner =>
                        owner.Member == change.Member
                        || !group.TryGetMember(owner.Member, out MemberImage? other)
                        || (owner.Epoch <= change.Generation && other.Profile is not null)
                    );
}
