using System.Collections.Concurrent;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// Lists topic statistics for REST and gRPC. Queries the leaders of the page's partitions, or of all partitions if the sort order requires
/// it.
/// </summary>
internal sealed class TopicStatsCollector(
    BrokerPorts broker,
    ITopicRequests topics,
    PartitionStatsReader reader,
    Authorizer access,
    TimeProvider time
)
{
    public const int DefaultPageSize = 100;

    /// <summary>
    /// The maximum number of concurrent leader queries per caller. Each peer accepts a few hundred requests from this node.
    /// </summary>
    private const int MaxConcurrency = 16;

    /// <summary>The maximum number of partitions counted per response. Clients refresh listings every few seconds.</summary>
    private const int MaxCounted = 2000;

    /// <summary>The maximum number of partitions queried for sorting.</summary>
    private const int MaxMeasured = 20_000;

    private const long MillisPerHour = 3_600_000;

    /// <summary>
    /// The timeout after which a leader's values are omitted. It is short because listings are used most during incidents.
    /// </summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for activity queries, for which leaders read their logs.</summary>
    private static readonly TimeSpan ActivityQueryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns a page of topics with internal names. Code: InvalidArgument.</summary>
    /// <param name="only">The name of one topic; null for all that the caller may see.</param>
    public async ValueTask<Result<TopicStatsAnswer>> ListAsync(HttpContext http, NamePage page, TopicOrder order, string? only)
    {
        if (order != TopicOrder.Name && !page.IsValidForRankOrder)
        {
            return new Error(ErrorCode.InvalidArgument, "pageToken must be the nextPageToken of a list with the same sort order");
        }

        TopicImage[] shown =
        [
            .. topics
                .List()
                .Where(topic =>
                    (only is null || topic.Name == only)
                    && access.IsVisible(http, ResourceKind.Topic, topic.Name)
                    && page.Matches(http.ToExternal(topic.Name))
                ),
        ];
        long now = UnixMillis.From(time).Value;
        Measures? measures = order switch
        {
            TopicOrder.Size => await MeasureAsync(
                shown,
                reader.SizeAsync,
                static (one, other) => one + other,
                QueryTimeout,
                http.RequestAborted
            ),
            TopicOrder.Busy => await MeasureAsync(
                shown,
                (partition, token) => reader.CountSinceAsync(partition, new UnixMillis(now - MillisPerHour), token),
                static (one, other) => one + other,
                ActivityQueryTimeout,
                http.RequestAborted
            ),
            TopicOrder.Idle => await MeasureAsync(shown, reader.LastWrittenAsync, Math.Max, ActivityQueryTimeout, http.RequestAborted),
            _ => null,
        };
        Func<TopicImage, long>? rankOf = order switch
        {
            TopicOrder.Size or TopicOrder.Busy => topic => measures!.GetValueOrDefault(topic.Id).Value,
            TopicOrder.Idle => topic =>
                measures!.OfWhole(topic) is { } last ? Math.Max(1, long.MaxValue - 1 - (last >= 0 ? last : EmptySince(topic, now))) : 0,
            TopicOrder.Partitions => static topic => topic.Partitions.Count,
            TopicOrder.Created => static topic => topic.Created.Value,
            _ => null,
        };
        NamePageContent<TopicImage> content = page.Of(http, shown, static topic => topic.Name, rankOf);
        TopicStats[] lines =
        [
            .. content.Page.Select(topic =>
                StatsOf(topic) with
                {
                    LastHourMessages = order == TopicOrder.Busy ? measures!.OfWhole(topic) : null,
                    LastUsedMs = order == TopicOrder.Idle && measures!.OfWhole(topic) is >= 0 and long last ? last : null,
                }
            ),
        ];
        await QueryAsync(
            lines
                .Zip(content.Page)
                .SelectMany(static pair => Led(pair.Second).Select(partition => (Line: pair.First, Partition: partition)))
                .Take(MaxCounted),
            (one, token) => CountAsync(one.Line, one.Partition, token),
            QueryTimeout,
            http.RequestAborted
        );
        return new TopicStatsAnswer
        {
            Topics = lines,
            NextPageToken = content.Next,
            Total = content.Total,
            Unmeasured = measures is null ? 0 : shown.Count(topic => measures.OfWhole(topic) is null),
        };
    }

    /// <summary>
    /// Returns the idle sort key of an empty topic, whose last write must precede the retention period. Rounded to whole hours to keep
    /// pagination stable.
    /// </summary>
    private static long EmptySince(TopicImage topic, long now) =>
        Math.Max(
            topic.Created.Value,
            topic.Settings.RetentionMillis < 0 ? 0 : now - (now % MillisPerHour) - topic.Settings.RetentionMillis
        );

    private static IEnumerable<TopicPartition> Led(TopicImage topic) =>
        topic
            .Partitions.Where(static partition => partition.Leader is not null)
            .Select(partition => new TopicPartition(topic.Id, partition.Index));

    private TopicStats StatsOf(TopicImage topic)
    {
        IReadOnlyList<PartitionInfo> partitions = broker.IfOpen?.Cluster?.Partitions(new PartitionFilter { Topic = topic.Name })
            is { IsOk: true } known
            ? known.Value
            : [];
        return new TopicStats
        {
            Name = topic.Name,
            Id = topic.Id.ToString(),
            CreatedMs = topic.Created.Value,
            Partitions = topic.Partitions.Count,
            ReplicationFactor = topic.Settings.ReplicationFactor,
            CleanupPolicy = EnumText.Of(topic.Settings.CleanupPolicy),
            RetentionMs = topic.Settings.RetentionMillis,
            Offline = topic.Partitions.Count(static partition => partition.Leader is null),
            UnderMinInSync = partitions.Count(static partition => partition.Partition.Leader is not null && partition.IsUnderMinInSync),
            UnderReplicated = partitions.Count(static partition => partition.IsUnderReplicated),
        };
    }

    private async ValueTask CountAsync(TopicStats line, TopicPartition partition, CancellationToken token)
    {
        if ((await reader.CountAsync(partition, token)).TryGet(out (long Messages, UnixMillis? Oldest) kept, out _))
        {
            line.Add(kept.Messages, await reader.SizeAsync(partition, token), kept.Oldest);
        }
    }

    /// <param name="join">Combines partition values into the topic's value.</param>
    private async Task<Measures> MeasureAsync(
        IEnumerable<TopicImage> all,
        Func<TopicPartition, CancellationToken, ValueTask<Result<long>>> measure,
        Func<long, long, long> join,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        Measures measures = new();
        await QueryAsync(
            all.SelectMany(Led).Take(MaxMeasured),
            async (partition, token) =>
            {
                if ((await measure(partition, token)).TryGet(out long value, out _))
                {
                    measures.AddOrUpdate(partition.Topic, (value, 1), (_, others) => (join(others.Value, value), others.Partitions + 1));
                }
            },
            timeout,
            cancellationToken
        );
        return measures;
    }

    /// <summary>Runs queries with bounded concurrency. Values still missing at the timeout are reported as unknown.</summary>
    private async Task QueryAsync<T>(
        IEnumerable<T> all,
        Func<T, CancellationToken, ValueTask> ask,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource over = new(timeout, time);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, over.Token);
        try
        {
            await Parallel.ForEachAsync(
                all,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = end.Token },
                ask
            );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Timed out.
        }
    }

    /// <summary>The aggregated value of each topic, and the number of partitions that responded.</summary>
    private sealed class Measures : ConcurrentDictionary<TopicId, (long Value, int Partitions)>
    {
        /// <summary>Returns the topic's value, or null unless all its partitions responded.</summary>
        public long? OfWhole(TopicImage topic) =>
            TryGetValue(topic.Id, out (long Value, int Partitions) known) && known.Partitions == topic.Partitions.Count
                ? known.Value
                : null;
    }
}
