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

/// <summary>Topics in a line each, for REST and gRPC alike. Asks the leaders of the partitions on the page, and those of all partitions where the order depends on them.</summary>
internal sealed class TopicSurvey(BrokerPorts broker, ITopicRequests topics, PartitionFigures figures, AccessGate access, TimeProvider time)
{
    public const int UsualPage = 100;

    /// <summary>Questions to leaders under way for one caller; other nodes take some hundred from this one.</summary>
    private const int AtOnce = 16;

    /// <summary>Partitions that are counted for one answer: lists are asked for again every few seconds.</summary>
    private const int MostCounted = 2000;

    /// <summary>Partitions that are asked to put topics in order.</summary>
    private const int MostMeasured = 20_000;

    private const long MillisPerHour = 3_600_000;

    /// <summary>A list is looked at most when something is wrong: what a leader does not say by then is left out.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>For how much topics are used, which leaders look up in their logs.</summary>
    private static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(3);

    /// <summary>Names in the answer are those of the cluster. Code: InvalidArgument.</summary>
    /// <param name="only">The name of one topic; null for all that the caller may see.</param>
    public async ValueTask<Result<TopicStatsAnswer>> ListAsync(HttpContext http, NamePage page, TopicOrder order, string? only)
    {
        if (order != TopicOrder.Name && !page.GoesOnByRank)
        {
            return new Error(ErrorCode.InvalidArgument, "pageToken must be the nextPageToken of a list with the same sort order");
        }

        TopicImage[] shown = [.. topics.List().Where(topic => (only is null || topic.Name == only) && access.Shows(http, ResourceKind.Topic, topic.Name) && page.Fits(http.Shown(topic.Name)))];
        long now = UnixMillis.From(time).Value;
        Measures? measures = order switch
        {
            TopicOrder.Size => await MeasureAsync(shown, figures.SizeAsync, static (one, other) => one + other, Patience, http.RequestAborted),
            TopicOrder.Busy => await MeasureAsync(shown, (partition, token) => figures.CountSinceAsync(partition, new UnixMillis(now - MillisPerHour), token), static (one, other) => one + other, LongPatience, http.RequestAborted),
            TopicOrder.Idle => await MeasureAsync(shown, figures.LastWrittenAsync, Math.Max, LongPatience, http.RequestAborted),
            _ => null,
        };
        Func<TopicImage, long>? rankOf = order switch
        {
            TopicOrder.Size or TopicOrder.Busy => topic => measures!.GetValueOrDefault(topic.Id).Value,
            TopicOrder.Idle => topic => measures!.OfWhole(topic) is { } last ? Math.Max(1, long.MaxValue - 1 - (last >= 0 ? last : EmptySince(topic, now))) : 0,
            TopicOrder.Partitions => static topic => topic.Partitions.Count,
            TopicOrder.Created => static topic => topic.Created.Value,
            _ => null,
        };
        NamePageContent<TopicImage> content = page.Of(http, shown, static topic => topic.Name, rankOf);
        TopicStats[] lines = [.. content.Page.Select(topic => StatsOf(topic) with
        {
            LastHourMessages = order == TopicOrder.Busy ? measures!.OfWhole(topic) : null,
            LastUsedMs = order == TopicOrder.Idle && measures!.OfWhole(topic) is >= 0 and long last ? last : null,
        })];
        await AskAsync(lines.Zip(content.Page).SelectMany(static pair => Led(pair.Second).Select(partition => (Line: pair.First, Partition: partition))).Take(MostCounted), (one, token) => CountAsync(one.Line, one.Partition, token), Patience, http.RequestAborted);
        return new TopicStatsAnswer { Topics = lines, NextPageToken = content.Next, Total = content.Total, Unmeasured = measures is null ? 0 : shown.Count(topic => measures.OfWhole(topic) is null) };
    }

    /// <summary>Where a topic stands that keeps nothing: what retention has removed was written before its time. In whole hours, so that pages go on where they ended.</summary>
    private static long EmptySince(TopicImage topic, long now) =>
        Math.Max(topic.Created.Value, topic.Settings.RetentionMillis < 0 ? 0 : now - (now % MillisPerHour) - topic.Settings.RetentionMillis);

    private static IEnumerable<TopicPartition> Led(TopicImage topic) => topic.Partitions.Where(static partition => partition.Leader is not null).Select(partition => new TopicPartition(topic.Id, partition.Index));

    private TopicStats StatsOf(TopicImage topic)
    {
        IReadOnlyList<PartitionInfo> partitions = broker.IfOpen?.Cluster?.Partitions(new PartitionFilter { Topic = topic.Name }) is { IsOk: true } known ? known.Value : [];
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
        if ((await figures.CountAsync(partition, token)).TryGet(out (long Messages, UnixMillis? Oldest) kept, out _))
        {
            line.Add(kept.Messages, await figures.SizeAsync(partition, token), kept.Oldest);
        }
    }

    /// <param name="join">Makes the figure of a topic of those of its partitions.</param>
    private async Task<Measures> MeasureAsync(IEnumerable<TopicImage> all, Func<TopicPartition, CancellationToken, ValueTask<Result<long>>> measure, Func<long, long, long> join, TimeSpan patience, CancellationToken gone)
    {
        Measures measures = new();
        await AskAsync(all.SelectMany(Led).Take(MostMeasured), async (partition, token) =>
        {
            if ((await measure(partition, token)).TryGet(out long value, out _))
            {
                measures.AddOrUpdate(partition.Topic, (value, 1), (_, others) => (join(others.Value, value), others.Partitions + 1));
            }
        }, patience, gone);
        return measures;
    }

    /// <summary>Some at a time, as long as there is patience: what is not answered by then is said to be unknown.</summary>
    private async Task AskAsync<T>(IEnumerable<T> all, Func<T, CancellationToken, ValueTask> ask, TimeSpan patience, CancellationToken gone)
    {
        using CancellationTokenSource over = new(patience, time);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(gone, over.Token);
        try
        {
            await Parallel.ForEachAsync(all, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = end.Token }, ask);
        }
        catch (OperationCanceledException) when (!gone.IsCancellationRequested)
        {
            // the time is over
        }
    }

    /// <summary>One figure for each topic, and how many of its partitions have answered.</summary>
    private sealed class Measures : ConcurrentDictionary<TopicId, (long Value, int Partitions)>
    {
        /// <summary>Null unless all have.</summary>
        public long? OfWhole(TopicImage topic) => TryGetValue(topic.Id, out (long Value, int Partitions) known) && known.Partitions == topic.Partitions.Count ? known.Value : null;
    }
}
