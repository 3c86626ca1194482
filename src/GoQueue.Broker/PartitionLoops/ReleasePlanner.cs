using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Finds the settled messages that the leader would have deleted without the pending ones before them (ADR 0101). Used only on the
/// partition loop.
/// </summary>
internal sealed class ReleasePlanner(
    PartitionLoop loop,
    PartitionLog log,
    PartitionFold fold,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    /// <summary>Bounds the history. A release by <c>deleteSettledAfterMs</c> is late by at most this fraction of the delay.</summary>
    private const int SamplesPerDelay = 8;

    /// <summary>Fewer bytes of state records do not justify a release, which is a state record itself.</summary>
    private const int MinStateBytes = 64 << 10;

    private readonly List<(TimeSpan Time, OffsetSet Settled)> history = [];
    private LeaderEpoch historyEpoch = LeaderEpoch.None;

    private GroupBacklogs Backlogs => loop.Retention.Backlogs;

    private CursorPart Cursors => fold.State.Cursors;

    /// <summary>Returns why a pending message keeps all later ones of a topic on disk, or null if it does not.</summary>
    public static string? FindObstacle(TopicSettings topic, MetadataImage image) =>
        topic.Tiered ? "the topic is tiered"
        : topic.CleanupPolicy != CleanupPolicy.Delete ? "the cleanup policy is not delete"
        : topic.ReleaseSettled == ReleaseSettled.Never ? "releaseSettled is never"
        : image.Level < FeatureLevel.ReleasedMessages ? "the upgrade is not finalized"
        : null;

    /// <summary>Records which messages are settled now, for <c>deleteSettledAfterMs</c>.</summary>
    public void Observe()
    {
        List<TopicReader> readers = loop.Topic.DeleteSettledAfterMillis > 0 ? Backlogs.FindReaders() : [];
        if (readers.Exists(static one => one.Cursor.Settled.Count > 0))
        {
            KeepOld(FindSettled(readers, loop.StableEnd));
        }
        else
        {
            history.Clear();
        }
    }

    /// <summary>Returns the records of a release, or none. The caller owns the buffers.</summary>
    /// <param name="nearsQuota">Whether an SQS queue deletes all its settled messages.</param>
    public List<SharedBuffer> Plan(bool nearsQuota)
    {
        TopicSettings topic = loop.Topic;
        ReplicaStatus status = loop.Status;
        UnixMillis now = UnixMillis.From(environment.Time);
        (Offset firstPending, _, bool isDeclared) = Backlogs.Measure(loop.Options, status);
        bool isByDelay = isDeclared && topic.DeleteSettledAfterMillis > 0;
        Offset due =
            isDeclared
            && (
                topic.DeleteSettledAfterMillis == 0
                || (nearsQuota && DeliveryPolicy.QueueOwning(metadata.Image, loop.Partition.Topic) is not null)
            )
                ? status.StableEnd
                : FindExpired(now);
        Offset end = isByDelay ? status.StableEnd : Offset.Min(due, status.StableEnd);

        // Near a quota, retention would come too late, and would keep the active segment.
        if (firstPending >= end && !(nearsQuota && isDeclared && topic.DeleteSettledAfterMillis >= 0))
        {
            return [];
        }

        List<TopicReader> readers = Backlogs.FindReaders();
        OffsetSet settled = FindSettled(readers, end);
        OffsetSet fresh = OffsetSet
            .Of([.. settled.Within(new OffsetRange(Offset.Zero, due)), .. isByDelay ? KeepOld(settled) : []])
            .Except(Cursors.Released.Offsets);
        OffsetRange[] stored = [.. fresh.Within(new OffsetRange(log.StartOffset, end))];
        bool isWorthwhile =
            Array.Exists(stored, one => Cursors.CountMessages(one.First, one.End) > 0)
            || stored.Sum(one => log.EstimateBytes(one.First, one.End)) >= MinStateBytes;
        return isWorthwhile ? RecordsOf(fresh, readers, now) : [];
    }

    /// <summary>Without <c>keepUnsettled</c>, retention itself deletes the expired messages.</summary>
    private Offset FindExpired(UnixMillis now)
    {
        TopicSettings topic = loop.Topic;
        long age = environment.MayExpireAt(now) ? topic.RetentionMillis : -1;
        return topic.KeepUnsettled
            ? new LogExpiry(log, fold).Find(age, topic, loop.Status, loop.Options.Pause.TimeFor(now, topic.RetentionMillis))
            : Offset.Zero;
    }

    /// <summary>A group that has left holds only its leased and failed messages, which may need a dead letter.</summary>
    private OffsetSet FindSettled(List<TopicReader> readers, Offset end)
    {
        if (Backlogs.KeepAll(readers.FindAll(one => !Backlogs.HasLeft(one, loop.Options)), loop.Options))
        {
            return new OffsetSet();
        }

        OffsetRange retained = new(loop.LogStart, Backlogs.Readers.LimitToKnown(end, fold.State));
        List<OffsetRange> pending = [];
        foreach (TopicReader reader in readers)
        {
            pending.AddRange(reader.Group is { } group ? loop.Retention.Holds.HeldBy(group.Id) : []);
            pending.AddRange(reader.Cursor.Leases.Select(static lease => new OffsetRange(lease.Message, lease.Message.Next)));
            pending.AddRange(
                Backlogs.HasLeft(reader, loop.Options)
                    ? reader.Cursor.Failures.Select(static run => new OffsetRange(run.First, run.End))
                    : Cursors.FindUnsettled(reader.Cursor, retained)
            );
        }

        return OffsetSet.Of(OffsetSet.Of(pending).Outside(retained with { First = Offset.Zero }));
    }

    /// <summary>Adds a sample to the history, and returns the offsets that have been settled throughout the delay.</summary>
    private IEnumerable<OffsetRange> KeepOld(OffsetSet settled)
    {
        if (historyEpoch != loop.LeadingEpoch)
        {
            history.Clear();
            historyEpoch = loop.LeadingEpoch;
        }

        for (int i = 0; i < history.Count; i++)
        {
            history[i] = history[i] with { Settled = OffsetSet.Of(history[i].Settled.Ranges.SelectMany(settled.Within)) }; // a reset
        }

        long delay = loop.Topic.DeleteSettledAfterMillis;
        TimeSpan now = loop.Now;
        if (history is not [.., var last] || (now - last.Time).TotalMilliseconds >= delay / SamplesPerDelay)
        {
            history.Add((now, settled));
        }

        int due = history.FindLastIndex(sample => (now - sample.Time).TotalMilliseconds >= delay);
        history.RemoveRange(0, Math.Max(0, due));
        return due < 0 ? [] : history[0].Settled.Ranges;
    }

    /// <summary>Only the leader can check the offsets that the metadata stores, so the records name the other groups.</summary>
    private List<SharedBuffer> RecordsOf(OffsetSet fresh, List<TopicReader> readers, UnixMillis now)
    {
        List<GroupId> deciding = [];
        List<SharedBuffer> losses = [];
        foreach (TopicReader reader in readers)
        {
            if (
                reader.Group is not { } group
                || !Cursors.TryGet(group.Id, out GroupCursor? cursor)
                || !ReferenceEquals(cursor, reader.Cursor)
            )
            {
                continue;
            }

            if (!Backlogs.HasLeft(reader, loop.Options))
            {
                deciding.Add(group.Id);
            }
            else if (CountUnsettled(cursor, fresh) is > 0 and long lost)
            {
                losses.Add(CursorRecords.Lost(group.Id, lost, now));
                loop.Deletions.Records.ReportLoss(group.Name, lost);
            }
        }

        List<SharedBuffer> records = [.. ReleasedMessages.Records(loop.LogStart, deciding, fresh, now)];
        return losses.Count == 0 ? records : [CursorRecords.Join([.. losses, .. records])];
    }

    private long CountUnsettled(GroupCursor cursor, OffsetSet offsets) =>
        Cursors
            .FindUnsettled(cursor, new OffsetRange(loop.Status.PromisedStart, offsets.End))
            .SelectMany(offsets.Within)
            .Sum(one => Cursors.CountMessages(one.First, one.End));
}
