using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Publishes, reads, statistics and traces.</summary>
internal sealed class LogCases : ITopicCases
{
    public TopicSettingsPatch Settings => new() { Tracing = new TraceSampling(TraceSampling.All, IsFlagged: false) };

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        foreach (TopicPartition partition in Probe.All(topic))
        {
            await probe.PublishAsync(partition);
        }
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        await probe.MustAsync(api => api.Producers.InitProducerAsync(default));
        foreach (TopicPartition partition in probe.Servable(topic))
        {
            Offset offset = await probe.PublishAsync(partition, "id");
            using FetchResult read = await probe.CallAsync(api => api.Routes.FetchAsync(new(partition, offset, 1000, default), default));
            probe.Succeeded(read.Error, "a fetch");
            await probe.MustAsync(api => api.Routes.OffsetsAsync(partition, default));
            await probe.MustAsync(api => api.Routes.MessageRangeAsync(partition, default));
            await probe.MustAsync(api => api.Routes.LogStartAsync(partition, default));
            await probe.MustAsync(api => api.Routes.OffsetForTimeAsync(partition, probe.Now, default));
            await probe.MustAsync(api => api.Groups.CountMessagesAsync(partition, offset, default));
            await probe.CallAsync(async api =>
            {
                await api.Routes.WaitForMessagesAsync(partition, offset, TimeSpan.FromMinutes(1), default);
                return true;
            });
            await probe.CallAsync(api => api.Traces.FindSkipsAsync(partition, offset, default));
            await probe.CallAsync(api => api.Traces.FindRewindsAsync(partition, offset, default));
        }

        // The interfaces ask every partition of a topic for its offsets, so the unavailable ones must not wait either.
        foreach (TopicPartition partition in Probe.All(topic).Except(probe.Servable(topic)))
        {
            await probe.CallAsync(api => api.Routes.OffsetsAsync(partition, default));
            (await probe.CallAsync(api => api.Routes.FetchAsync(new(partition, Offset.Zero, 1000, default), default))).Dispose();
        }

        ClusterStatistics all = await probe.CallAsync<ClusterStatistics>(api => new(api.Monitoring.MeasureAsync(null, default)));
        PartitionIndex[] measured = [.. all.Partitions.Keys.Where(one => one.Topic == topic.Id).Select(static one => one.Partition)];
        probe.Covers(topic, measured, Probe.All(topic).Select(static one => one.Partition).Except(measured), "the statistics");

        IReadOnlyList<LaneStatistics> lanes = await probe.MustAsync(api => api.Groups.DescribeLanesAsync(topic.Name, null, default));
        ILookup<bool, PartitionIndex> isServed = lanes.ToLookup(
            static one => one.Error.Code == ErrorCode.None,
            static one => one.Partition
        );
        probe.Covers(topic, isServed[true], isServed[false], "the lane statistics");

        await probe.CallAsync(api => api.Traces.SearchAsync(new TraceSearch { Topic = topic.Name, Limit = 10 }, default));
        await probe.CallAsync(api => api.Traces.GetAsync(new string('a', 32), null, default));
        await probe.CallAsync(api => api.Traces.DescribeAsync(default));
        await probe.MustAsync(api => api.Topics.AlterAsync(topic.Name, new() { MaxAttempts = 7 }, null, default));
        await probe.NeedsAllAsync(topic, api => api.Purges.PurgeAsync(new(topic.Name, null, IsDryRun: true), default));
    }
}
