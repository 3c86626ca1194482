using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Text;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Reads the dead-lettered messages that have not been redriven, without leasing them. Redriven messages are those settled by the group
/// named after the dead-letter topic.
/// </summary>
public sealed class DeadLetterScan(IPartitionRequests partitions, IGroupRequests groups, TimeProvider time)
{
    /// <summary>The length to which reasons are truncated, both for display and for filtering a redrive.</summary>
    public const int LongestReason = 500;

    private const int ReadBytes = 1 << 20;

    /// <summary>The number of offsets per group state query.</summary>
    private const int OffsetsPerQuery = 10_000;

    public static string Shorten(string reason) => BoundedText.Cut(reason, LongestReason);

    /// <summary>
    /// Whether a partition whose leader does not respond is reported in <see cref="DeadLettersRead.Unavailable"/> instead of failing the
    /// scan. Its end offset is then 0.
    /// </summary>
    public bool SkipsUnavailable { get; init; }

    /// <summary>Visits each message once, in partition and offset order. Errors: those of a fetch.</summary>
    /// <param name="ends">The end offset per partition; null reads to the current end.</param>
    /// <param name="budget">The time limit, after which the scan stops early.</param>
    public ValueTask<Result<DeadLettersRead>> ReadAsync(
        TopicImage deadLetters,
        IReadOnlyList<long>? ends,
        TimeSpan budget,
        DeadLetterVisitor visit,
        CancellationToken cancellationToken
    ) => ReadAsync(deadLetters, ends, budget, visit, deadLetters.Name, cancellationToken);

    /// <summary>Visits the messages that a group has not settled.</summary>
    public async ValueTask<Result<DeadLettersRead>> ReadAsync(
        TopicImage deadLetters,
        IReadOnlyList<long>? ends,
        TimeSpan budget,
        DeadLetterVisitor visit,
        string group,
        CancellationToken cancellationToken
    )
    {
        long started = time.GetTimestamp();
        long[] read = new long[deadLetters.Partitions.Count];
        long unread = 0;
        List<PartitionIndex> unavailable = [];
        foreach (PartitionImage partition in deadLetters.Partitions)
        {
            if (ends is not null && EndOf(ends, partition.Index) == Offset.Zero)
            {
                continue;
            }

            TopicPartition place = new(deadLetters.Id, partition.Index);
            Result<PartitionOffsets> offsets =
                SkipsUnavailable && partition.IsOffline
                    ? new Error(ErrorCode.NotLeader, $"partition {partition.Index} has no leader")
                    : await partitions.OffsetsAsync(place, cancellationToken);
            if (!offsets.TryGet(out PartitionOffsets range, out Error error))
            {
                if (!SkipsUnavailable || !ErrorCodes.IsRetriable(error.Code) || unavailable.Count == read.Length - 1)
                {
                    return error;
                }

                unavailable.Add(partition.Index);
                continue;
            }

            Offset end = ends is null ? range.LastStable : Offset.Min(range.LastStable, EndOf(ends, partition.Index));
            Offset at = Offset.Min(range.LogStart, end);
            while (at < end && time.GetElapsedTime(started) < budget)
            {
                Offset upTo = Offset.Min(end, at + OffsetsPerQuery);
                Result<GroupMessages> asked = await groups.DescribeMessagesAsync(group, place, at, upTo, cancellationToken);
                if (!asked.IsOk && asked.Error.Code != ErrorCode.UnknownGroup)
                {
                    return asked.Error;
                }

                // nothing has been redriven yet
                GroupMessages done = asked.IsOk ? asked.Value : new GroupMessages(Offset.None, upTo, [], [], []);
                if (
                    done.Start < done.Known
                    && await VisitAsync(place, Offset.Max(at, done.Start), done, visit, cancellationToken)
                        is { Code: not ErrorCode.None } failed
                )
                {
                    return failed;
                }

                at = done.Known;
            }

            read[partition.Index.Value] = at.Value;
            unread += Math.Max(0, end - at);
        }

        return new DeadLettersRead(read, unread) { Unavailable = unavailable };
    }

    /// <summary>A partition that was added after the end offsets were taken has no message below them.</summary>
    internal static Offset EndOf(IReadOnlyList<long> ends, PartitionIndex partition) =>
        partition.Value < ends.Count ? new Offset(ends[partition.Value]) : Offset.Zero;

    private async ValueTask<Error> VisitAsync(
        TopicPartition place,
        Offset from,
        GroupMessages done,
        DeadLetterVisitor visit,
        CancellationToken cancellationToken
    )
    {
        for (Offset at = from; at < done.Known; )
        {
            using FetchResult read = await partitions.FetchAsync(new FetchRequest(place, at, ReadBytes, TimeSpan.Zero), cancellationToken);
            if (read.Error.Code == ErrorCode.OffsetOutOfRange)
            {
                // Retention has deleted the offset during the scan. The messages after the new start are still pending.
                if (!(await partitions.OffsetsAsync(place, cancellationToken)).TryGet(out PartitionOffsets range, out Error error))
                {
                    return error;
                }

                at = range.LogStart > at ? range.LogStart : done.Known;
                continue;
            }

            if (read.IsOk && read.NextOffset <= at)
            {
                break;
            }

            if (!read.IsOk)
            {
                return read.Error;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                Visit(slice.Span, place.Partition, at, done, visit);
            }

            at = read.NextOffset;
        }

        return default;
    }

    private void Visit(ReadOnlySpan<byte> batches, PartitionIndex partition, Offset from, GroupMessages done, DeadLetterVisitor visit)
    {
        UnixMillis now = UnixMillis.From(time);
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            if (new RecordBatchHeader(batch).IsControl)
            {
                continue;
            }

            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record deadLetter in reader)
            {
                if (
                    deadLetter.Offset >= from
                    && deadLetter.Offset < done.Known
                    && !done.IsDone(deadLetter.Offset)
                    && !RecordTtl.IsExpired(deadLetter, now)
                )
                {
                    visit(deadLetter, partition);
                }
            }
        }
    }
}

public delegate void DeadLetterVisitor(in Record deadLetter, PartitionIndex partition);

/// <param name="Ends">The offset that the scan reached in each partition.</param>
/// <param name="Unread">The number of offsets not scanned because the time limit expired.</param>
public sealed record DeadLettersRead(IReadOnlyList<long> Ends, long Unread)
{
    public IReadOnlyList<PartitionIndex> Unavailable { get; init; } = [];
}
