using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// Collects the reports of all nodes, on request and once per sampling interval. Every node keeps the history of the whole cluster, so
/// the history survives the loss of a partition leader (docs/adr/0060).
/// </summary>
internal sealed class ClusterMonitor : IMonitoringRequests
{
    private const int MaxHistoryPoints = 750_000;
    private const int TopicIdBytes = 16;
    private const byte SampleRequest = 1;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    private readonly NodeId self;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly LocalReporter reporter;
    private readonly ActivityRegistry activity;
    private readonly MonitoringHistory history;
    private long? sampledAt;

    public ClusterMonitor(
        NodeId self,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        LocalReporter reporter,
        ActivityRegistry activity
    )
    {
        this.self = self;
        this.environment = environment;
        this.metadata = metadata;
        this.reporter = reporter;
        this.activity = activity;
        history = new MonitoringHistory(UnixMillis.From(environment.Time), MaxHistoryPoints);
        environment.Peers?.OnCall(PeerMessageKind.MonitoringReport, HandleAsync);
    }

    public async Task<ClusterStatistics> MeasureAsync(TopicId? topic, CancellationToken cancellationToken)
    {
        ClusterSnapshot snapshot = await CollectAsync(topic, isSample: false, cancellationToken);
        return new ClusterStatistics([.. snapshot.Groups.Select(WithTrends)], snapshot.Partitions);
    }

    public IReadOnlyList<HistorySample> ClusterHistory() => history.OfCluster();

    public IReadOnlyList<HistorySample> TopicHistory(TopicId topic, Func<GroupId, bool> includes) => history.OfTopic(topic, includes);

    public IReadOnlyList<HistorySample> GroupHistory(GroupId group) => history.OfGroup(group);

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
        ClusterSnapshot snapshot = await CollectAsync(
            null,
            isSample: metadata.Image.Level >= FeatureLevel.SampledStatistics,
            cancellationToken
        );
        history.Record(snapshot, UnixMillis.From(environment.Time), environment.Time.GetElapsedTime(sampledAt ?? now, now));
        sampledAt = now;
        environment.Metrics.Monitoring.SetGroups([.. snapshot.Groups.Select(WithTrends)]);
    }

    /// <param name="isSample">Whether the consumers are counted but not listed. Needs format level 3 and no topic.</param>
    public async Task<ClusterSnapshot> CollectAsync(TopicId? topic, bool isSample, CancellationToken cancellationToken)
    {
        NodeId[] nodes =
        [
            .. metadata.Image.Brokers.Where(static broker => !broker.IsFenced).Select(static broker => broker.Node).Union([self]),
        ];
        NodeReport?[] reports = new NodeReport?[nodes.Length];
        await TaskWaiting.AllAsync(
            nodes.Select(async (node, i) => reports[i] = await QueryAsync(node, topic, isSample, cancellationToken))
        );
        return new ClusterSnapshot(
            metadata.Image,
            nodes.Zip(reports).Where(static one => one.Second is not null).ToDictionary(static one => one.First, static one => one.Second!),
            topic
        );
    }

    private GroupStatistics WithTrends(GroupStatistics group) =>
        group with
        {
            Topics = [.. group.Topics.Select(one => one with { Trend = history.TrendOf(group.Group.Id, one.Topic.Id, one.Lag) })],
        };

    private async Task<NodeReport?> QueryAsync(NodeId node, TopicId? topic, bool isSample, CancellationToken cancellationToken)
    {
        if (node == self)
        {
            return await reporter.ReportAsync(topic, isSample, cancellationToken);
        }

        if (environment.Peers is not { } peers)
        {
            return null;
        }

        byte[] request = isSample ? [SampleRequest] : topic?.Value.ToByteArray(bigEndian: true) ?? [];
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

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        bool isSample = message.Payload.Span is [SampleRequest];
        if (!isSample && message.Payload.Length is not (0 or TopicIdBytes))
        {
            return new Error(
                ErrorCode.MalformedRequest,
                "a request for a monitoring report must be empty, ask for a sample or contain one topic id"
            );
        }

        TopicId? topic = message.Payload.Length != TopicIdBytes ? null : new TopicId(new Guid(message.Payload.Span, bigEndian: true));
        return new PeerReply(SharedBuffer.CopyOf((await reporter.ReportAsync(topic, isSample, cancellationToken)).Write()));
    }
}
