using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// Collects the reports of all nodes, on request and once per sampling interval. Every node keeps the history of the whole cluster, so
/// the history survives the loss of a partition leader (docs/adr/0060).
/// </summary>
internal sealed class ClusterMonitor : IMonitoringRequests
{
    private const int MaxHistoryPoints = 750_000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    private readonly NodeId self;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly LocalReporter reporter;
    private readonly ActivityRegistry activity;
    private readonly GroupTopics topics;
    private readonly MonitoringHistory history;
    private long? sampledAt;
    private volatile ClusterSample? latest;

    public ClusterMonitor(
        NodeId self,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        LocalReporter reporter,
        ActivityRegistry activity,
        GroupTopics topics
    )
    {
        this.self = self;
        this.environment = environment;
        this.metadata = metadata;
        this.reporter = reporter;
        this.activity = activity;
        this.topics = topics;
        history = new MonitoringHistory(UnixMillis.From(environment.Time), MaxHistoryPoints);
        topics.WasUnread = (group, topic) =>
            latest?.Backlogs is { } known && topic.PartitionIds().All(one => known.IsKnown(one) && known.Find(group, one) is null);
        environment.Peers?.OnCall(PeerMessageKind.MonitoringReport, HandleAsync);
    }

    /// <summary>Null before the first sample.</summary>
    public ClusterSample? Latest => latest;

    public bool IsDeleted(TopicId topic, string schedule) => latest?.Schedules.ContainsKey((topic, schedule)) is false;

    public async Task<QueueCounts?> CountAsync(GroupId group, TopicId id, CancellationToken cancellationToken)
    {
        if (!metadata.Image.TryGetTopic(id, out TopicImage? topic))
        {
            return default(QueueCounts);
        }

        Dictionary<NodeId, NodeReport> reports = await QueryAsync(
            [.. topic.Partitions.Select(static one => one.Leader).OfType<NodeId>().Distinct()],
            new ReportScope([id], []),
            cancellationToken
        );
        ClusterBacklogs backlogs = new(metadata.Image, reports, latest?.Backlogs, UnixMillis.From(environment.Time), [id]);
        return reports.Values.Any(static report => report.Details is null)
            ? null
            : topic
                .PartitionIds()
                .Aggregate(default(QueueCounts), (sum, partition) => sum.Plus(backlogs.Find(group, partition) ?? default));
    }

    public async Task<ClusterStatistics> MeasureAsync(TopicId? topic, CancellationToken cancellationToken)
    {
        ReportScope scope = ReportScope.All;
        if (topic is { } id)
        {
            // Only the leaders know which undeclared groups read the topic.
            ClusterSnapshot readers = await CollectAsync(new ReportScope([id], []), cancellationToken);
            scope = new ReportScope([id], [.. readers.Groups.Select(static one => one.Group.Id)]);
        }

        ClusterSnapshot snapshot = await CollectAsync(scope, cancellationToken);
        return new ClusterStatistics([.. snapshot.Groups.Select(WithTrends)], snapshot.Partitions);
    }

    public async Task<GroupStatistics?> MeasureGroupAsync(GroupImage group, CancellationToken cancellationToken)
    {
        IEnumerable<TopicImage> read =
            group.Members.Count > 0 ? GroupSubscriptions.TopicsOf(metadata.Image, group) : await topics.FindPossibleAsync(group);
        ReportScope scope = new([.. read.Select(static topic => topic.Id)], [group.Id]);
        ClusterSnapshot snapshot = await CollectAsync(scope, cancellationToken);
        return snapshot.Groups.Where(one => one.Group.Id == group.Id).Select(WithTrends).FirstOrDefault();
    }

    public IReadOnlyList<HistorySample> ClusterHistory() => history.OfCluster();

    public IReadOnlyList<HistorySample> TopicHistory(TopicId topic, Func<GroupId, bool> includes) => history.OfTopic(topic, includes);

    public IReadOnlyList<HistorySample> GroupHistory(GroupId group, Func<TopicId, bool> includes) => history.OfGroup(group, includes);

    public async Task RunAsync(CancellationToken stopping)
    {
        using PeriodicTimer timer = new(MonitoringHistory.Step, environment.Time);
        try
        {
            do
            {
                await SampleAsync(stopping);
            } while (await timer.WaitForNextTickAsync(stopping));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    /// <summary>Records one sample. Calls must not overlap.</summary>
    public async Task SampleAsync(CancellationToken cancellationToken)
    {
        long now = environment.Time.GetTimestamp();
        activity.Sweep(metadata.Image);
        environment.Metrics.Publishes.Sweep(metadata.Image);
        ClusterSnapshot snapshot = await CollectAsync(ReportScope.Sample, cancellationToken);
        history.Record(snapshot, UnixMillis.From(environment.Time), environment.Time.GetElapsedTime(sampledAt ?? now, now));
        sampledAt = now;
        GroupStatistics[] groups = [.. snapshot.Groups.Select(WithTrends)];
        latest = new ClusterSample(snapshot, groups, latest);
        reporter.SampledReaders = latest.Queues.ToLookup(static one => one.Statistics.Topic.Id, static one => one.Group.Id);

        // Every node exports every counter from zero, so that a rate includes the first events after a leader change.
        foreach ((GroupImage group, SubscriptionStatistics queue) in latest.Queues)
        {
            _ = activity.CountersOf(group.Id, queue.Topic.Id);
        }

        foreach ((TopicId topic, string schedule) in latest.Schedules.Keys)
        {
            environment.Metrics.Delayed.Skipped(snapshot.Image.NameOf(topic), schedule, 0);
        }

        environment.Metrics.Monitoring.SetGroups(groups);
    }

    public async Task<ClusterSnapshot> CollectAsync(ReportScope scope, CancellationToken cancellationToken)
    {
        NodeId[] nodes =
        [
            .. metadata
                .Image.Brokers.Where(broker => !broker.IsFenced || Leads(broker.Node))
                .Select(static broker => broker.Node)
                .Union([self]),
        ];
        Dictionary<NodeId, NodeReport> reports = await QueryAsync(nodes, scope, cancellationToken);
        MetadataImage image = metadata.Image;
        return new ClusterSnapshot(
            image,
            reports,
            scope,
            new(image, reports, latest?.Backlogs, UnixMillis.From(environment.Time), scope.Topics)
        );
    }

    private async Task<Dictionary<NodeId, NodeReport>> QueryAsync(NodeId[] nodes, ReportScope scope, CancellationToken cancellationToken)
    {
        NodeReport?[] reports = new NodeReport?[nodes.Length];
        await TaskWaiting.AllAsync(nodes.Select(async (node, i) => reports[i] = await QueryAsync(node, scope, cancellationToken)));
        return nodes
            .Zip(reports)
            .Where(static one => one.Second is not null)
            .ToDictionary(static one => one.First, static one => one.Second!);
    }

    private bool Leads(NodeId node) => metadata.Image.TopicsOn(node).Any(topic => topic.Partitions.Any(one => one.Leader == node));

    private GroupStatistics WithTrends(GroupStatistics group) =>
        group with
        {
            Topics = [.. group.Topics.Select(one => one with { Trend = history.TrendOf(group.Group.Id, one.Topic.Id, one.Lag) })],
        };

    private async Task<NodeReport?> QueryAsync(NodeId node, ReportScope scope, CancellationToken cancellationToken)
    {
        byte[] request = scope.Write(metadata.Image);
        if (node == self)
        {
            return await reporter.ReportAsync(ReportScope.Read(request)!, cancellationToken);
        }

        if (environment.Peers is not { } peers)
        {
            return null;
        }

        Result<SharedBuffer> reply = await peers.CallAsync(
            node,
            PeerMessageKind.MonitoringReport,
            PeerChannel.Bulk,
            SharedBuffer.CopyOf(request),
            CallTimeout,
            cancellationToken
        );
        using SharedBuffer? bytes = reply.IsOk ? reply.Value : null;
        return bytes is null ? null : NodeReport.Read(bytes.Span);
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken) =>
        ReportScope.Read(message.Payload.Span) is { } scope
            ? new PeerReply(SharedBuffer.CopyOf((await reporter.ReportAsync(scope, cancellationToken)).Write()))
            : new Error(ErrorCode.MalformedRequest, "the request for a monitoring report is malformed");
}
