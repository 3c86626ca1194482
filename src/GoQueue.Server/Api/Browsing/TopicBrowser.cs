using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Browsing;

/// <summary>
/// Browses and searches topics for REST and gRPC. Reads partitions concurrently and merges their messages by timestamp. When the time
/// budget runs out, a search returns its progress and a cursor.
/// </summary>
internal sealed class TopicBrowser(IPartitionRoutes partitions, TimeProvider time)
{
    /// <summary>The maximum partitions per search. Their offsets must fit into the next page's URL.</summary>
    private const int MaxPartitions = 256;

    private const int MaxConcurrency = 16;

    /// <summary>Extra time for fetches that are in flight when the budget runs out.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Codes: InvalidArgument, UnknownPartition.</summary>
    /// <param name="serializer">Serializes the matches. Must be thread-safe.</param>
    public async ValueTask<Result<BrowseResult>> BrowseAsync(
        TopicImage topic,
        BrowseQuery query,
        FoundMessageSerializer serializer,
        CancellationToken cancellationToken
    )
    {
        if (!PartitionsOf(topic, query).TryGet(out IReadOnlyList<PartitionImage>? asked, out Error error))
        {
            return error;
        }

        using CancellationTokenSource timeout = new(query.Budget + Grace, time);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        if (!(await BeginAsync(topic, asked, query, end.Token)).TryGet(out PartitionWalk[]? walks, out error))
        {
            return error;
        }

        long before = walks.Sum(static walk => walk.Left);
        MessageScan scan = new(query.Filter, serializer, UnixMillis.From(time), topic.Settings.CleanupPolicy.Compacts());
        List<FoundMessage> page = await CollectAsync(scan, walks, query, end.Token);
        cancellationToken.ThrowIfCancellationRequested();
        bool isOver = walks.All(static walk => walk is { Left: 0, Failure: null });
        long left = walks.Sum(static walk => walk.Left);
        return new BrowseResult(
            page,
            before - left,
            left,
            isOver ? null : BrowseCursor.Of(topic.Id, query.IsNewestFirst, walks),
            [.. walks.Where(static walk => walk.Failure is not null).Select(static walk => (walk.Index, walk.Failure!.Value))]
        );
    }

    private static Result<IReadOnlyList<PartitionImage>> PartitionsOf(TopicImage topic, BrowseQuery query) =>
        query.Partition switch
        {
            { } index when index >= topic.Partitions.Count => RestContext.UnknownPartition(topic, index),
            { } index => new[] { topic.Partitions[index] },
            null when topic.Partitions.Count > MaxPartitions => new Error(
                ErrorCode.InvalidArgument,
                $"topic {topic.Name} has {topic.Partitions.Count} partitions, and at most {MaxPartitions} can be browsed together: "
                    + "specify a partition"
            ),
            null => topic.Partitions.ToArray(),
        };

    private async ValueTask<Result<PartitionWalk[]>> BeginAsync(
        TopicImage topic,
        IReadOnlyList<PartitionImage> asked,
        BrowseQuery query,
        CancellationToken end
    )
    {
        Offset[]? positions = null;
        if (
            query.Cursor is { } cursor
            && !BrowseCursor.Read(cursor, topic.Id, query.IsNewestFirst, asked.Count).TryGet(out positions, out Error wrong)
        )
        {
            return wrong;
        }

        PartitionWalk[] walks = new PartitionWalk[asked.Count];
        await Parallel.ForAsync(0, walks.Length, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency }, async (i, _) =>
            walks[i] = await BeginAsync(new TopicPartition(topic.Id, asked[i].Index), asked[i].Leader is null, positions?[i], query, end)
        );
        return walks;
    }

    private async ValueTask<PartitionWalk> BeginAsync(
        TopicPartition partition,
        bool isOffline,
        Offset? position,
        BrowseQuery query,
        CancellationToken end
    )
    {
        Offset? begun = position is { IsNone: false } ? position : null;
        Error failure = new(ErrorCode.NotLeader, "this partition currently has no leader");
        try
        {
            if (!isOffline && (await partitions.OffsetsAsync(partition, end)).TryGet(out PartitionOffsets range, out failure))
            {
                Offset last = query.MayReadUncommitted ? range.HighWatermark : range.LastStable;
                Offset usual = query.IsNewestFirst ? last : range.LogStart;
                Offset asked = begun
                    ?? (
                        query.Offset is { } offset
                            ? query.IsNewestFirst
                                ? offset.Next
                                : offset
                            : usual
                    );
                if (
                    begun is null
                    && query.Time is { } time
                    && (await partitions.OffsetForTimeAsync(partition, time, end)).TryGet(out Offset found, out _)
                )
                {
                    asked = found.IsNone ? last : found;
                }

                return new PartitionWalk(
                    partition,
                    Offset.Min(Offset.Max(asked, range.LogStart), last),
                    range.LogStart,
                    last,
                    query.IsNewestFirst
                );
            }
        }
        catch (OperationCanceledException)
        {
            failure = new Error(ErrorCode.Timeout, "the partition leader did not respond in time");
        }

        Offset kept = begun ?? Offset.None; // the next page starts this partition as the first page would
        return new PartitionWalk(partition, kept, kept, kept, query.IsNewestFirst) { Failure = failure };
    }

    private async Task<List<FoundMessage>> CollectAsync(MessageScan scan, PartitionWalk[] walks, BrowseQuery query, CancellationToken end)
    {
        long started = time.GetTimestamp();
        int keep = Math.Clamp(query.Limit * 2 / walks.Length, 1, query.Limit);
        List<FoundMessage> page = [];
        while (page.Count < query.Limit)
        {
            // The merge needs the next match of every partition.
            while (walks.Any(static walk => walk.NeedsMore) && time.GetElapsedTime(started) < query.Budget && !end.IsCancellationRequested)
            {
                await Parallel.ForEachAsync(
                    walks.Where(static walk => walk.NeedsMore),
                    new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency },
                    (walk, _) => AdvanceAsync(walk, scan, keep, query, end)
                );
            }

            IEnumerable<PartitionWalk> ready = walks.Where(static walk => walk.Next is not null);
            if (
                (query.IsNewestFirst ? ready.MaxBy(static walk => walk.Next!.Timestamp) : ready.MinBy(static walk => walk.Next!.Timestamp))
                is not { } next
            )
            {
                break;
            }

            page.Add(next.Take());
        }

        return page;
    }

    private async ValueTask AdvanceAsync(PartitionWalk walk, MessageScan scan, int keep, BrowseQuery query, CancellationToken end)
    {
        try
        {
            await walk.AdvanceAsync(partitions, scan, keep, query.MayReadUncommitted, end);
        }
        catch (OperationCanceledException)
        {
            walk.Failure = new Error(ErrorCode.Timeout, "the partition leader did not respond in time");
        }
    }
}
