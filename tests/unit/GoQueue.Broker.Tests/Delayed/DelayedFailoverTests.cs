using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delayed;

/// <summary>Delayed messages of a replicated partition.</summary>
public sealed class DelayedFailoverTests
{
    [Fact]
    public async Task DL3_the_next_leader_delivers_what_waits_and_nothing_twice()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await ScheduleAsync(cluster, 0, "a", "b");
        await Eventually.TrueAsync(async () => (await ReadAsync(cluster.Leader)).Count == 2, "what is due is visible");
        Offset far = (await ScheduleAsync(cluster, 3_600_000, "c", "d")).BaseOffset;

        string old = cluster.Leader.Id.Value;
        await cluster.Leader.CrashAsync();
        await cluster.FenceAsync(old);
        Assert.Equal(2, (await ReadAsync(cluster.Leader)).Count);
        Assert.Equal(
            ErrorCode.None,
            (await cluster.Leader.Broker.Api.Delayed.MoveAsync(cluster.Partition, far, new UnixMillis(0), default)).Code
        );
        await Eventually.TrueAsync(async () => (await ReadAsync(cluster.Leader)).Count == 3, "what was moved is visible");

        Assert.Equal(["a", "b", "c"], await ReadAsync(cluster.Leader));
        Assert.Equal(ErrorCode.None, (await cluster.Leader.Broker.Api.Delayed.CancelAsync(cluster.Partition, far + 1, default)).Code);
    }

    /// <summary>
    /// Goal: a repeated cancellation is not answered from a first one that may be lost. Method: the second leader has its record, the third
    /// never gets it.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task DL5_a_cancellation_that_is_not_committed_is_no_answer_for_the_next()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        PartitionOperation cancel = new ScheduleChange(
            (await ScheduleAsync(cluster, 3_600_000, "a")).BaseOffset,
            UnixMillis.None
        ).ToOperation();
        PartitionLoop second = Assert.Single(cluster["n2"].Broker.Replicas);
        Offset before = second.EndOffset;
        cluster.Network.Cut(new NodeId("n3"));
        Task<OperationReply> first = cluster["n1"].Broker.Api.Partitions.OperateAsync(cluster.Partition, cancel, default).AsTask();
        await Eventually.TrueAsync(() => second.EndOffset > before, "the next leader has the record");
        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(() => second.LeadingEpoch != LeaderEpoch.None, "it leads");

        Task<OperationReply> repeated = cluster["n2"].Broker.Api.Partitions.OperateAsync(cluster.Partition, cancel, default).AsTask();
        await cluster.ElectAsync("n3");
        await Eventually.TrueAsync(
            () => Assert.Single(cluster["n3"].Broker.Replicas).LeadingEpoch != LeaderEpoch.None,
            "one without the record leads"
        );
        cluster.Network.Heal(new NodeId("n3"));
        await Eventually.TrueAsync(() => cluster["n3"].Offsets(cluster.Partition).IsOk, "it knows what is committed");

        Assert.Equal(ErrorCode.NotLeader, (await repeated).Error.Code);
        Assert.NotEqual(ErrorCode.None, (await first).Error.Code);
        Assert.Equal(1, (await cluster["n3"].Broker.Api.Delayed.ListAsync(Topic(cluster), 10, default)).Value.Count);
    }

    /// <summary>
    /// Goal: the files of what waits go to a replica that begins anew, and it delivers from them as a leader. Method: more than fits into
    /// the memory, and segments that are retired at once.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_replica_that_begins_at_the_log_start_gets_what_waits_from_before()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: static options =>
            options with
            {
                MaintenanceInterval = TimeSpan.FromMilliseconds(200),
                MaxSegmentBytes = 1 << 20,
            }
        );
        await cluster.CreateAsync(TopicSettings.Default with { RetentionMillis = 1000 });
        string follower = cluster.Image.InSync.Select(static node => node.Value).First(node => node != cluster.Leader.Id.Value);
        await cluster[follower].CrashAsync();
        await cluster.FenceAsync(follower);

        string padding = new('p', 60_000);
        for (int i = 0; i < 100; i++)
        {
            Assert.True((await ScheduleAsync(cluster, 3_600_000 + i, $"{i:D2}{padding}")).IsOk);
        }

        await Eventually.TrueAsync(
            async () =>
            {
                await cluster.Leader.PublishAsync(Batches.Of("x"));
                return cluster.Leader.Offsets(cluster.Partition) is { IsOk: true, Value.LogStart.Value: >= 100 };
            },
            "the segments are retired"
        );

        await cluster[follower].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await cluster.ElectAsync(follower);
        await Eventually.TrueAsync(() => cluster[follower].Offsets(cluster.Partition).IsOk, "it leads");
        Result<WaitingMessages> waiting = default;
        await Eventually.TrueAsync(
            async () => (waiting = await cluster[follower].Broker.Api.Delayed.ListAsync(Topic(cluster), 1000, default)).IsOk,
            "it knows what waits"
        );

        Assert.Equal(
            Enumerable.Range(0, 100).Select(static i => $"{i:D2}"),
            waiting.Value.Messages.Select(static message => ValueOf(message.Batch.Span)[..2])
        );
    }

    private static TopicImage Topic(TestCluster cluster) =>
        cluster.Metadata.Image.TryGetTopic(cluster.Partition.Topic, out TopicImage? topic)
            ? topic
            : throw new InvalidOperationException("no topic");

    private static async Task<PublishReceipt> ScheduleAsync(TestCluster cluster, int delayMillis, params string[] values)
    {
        DelayedMessage[] messages =
        [
            .. values.Select(value =>
            {
                using SharedBuffer batch = Batches.Of(value);
                return new DelayedMessage(new UnixMillis(UnixMillis.From(TimeProvider.System).Value + delayMillis), batch.Span.ToArray());
            }),
        ];
        return await cluster.Leader.Broker.Api.Delayed.ScheduleAsync(cluster.Partition, messages);
    }

    private static async Task<List<string>> ReadAsync(ClusterNode node)
    {
        List<string> values = [];
        Offset next = Offset.Zero;
        while (true)
        {
            using FetchResult result = await node.Broker.Api.Routes.FetchAsync(
                new FetchRequest(node.Partition, next, 1 << 20, TimeSpan.Zero),
                CancellationToken.None
            );
            Assert.True(result.IsOk, result.Error.ToString());
            if (result.Slices.Count == 0)
            {
                return values;
            }

            foreach (BufferSlice slice in result.Slices)
            {
                foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
                {
                    if (!new RecordBatchHeader(batch).IsControl)
                    {
                        values.AddRange(ValuesOf(batch));
                    }
                }
            }

            next = result.NextOffset;
        }
    }

    private static string ValueOf(ReadOnlySpan<byte> batch) => Assert.Single(ValuesOf(batch));

    private static List<string> ValuesOf(ReadOnlySpan<byte> batch)
    {
        List<string> values = [];
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Core.Records.Record record in reader)
        {
            values.Add(System.Text.Encoding.UTF8.GetString(record.Value));
        }

        return values;
    }
}
