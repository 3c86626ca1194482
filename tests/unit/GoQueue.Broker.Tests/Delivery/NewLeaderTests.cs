using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class NewLeaderTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_new_leader_rejects_lag_queries_until_it_knows_its_high_watermark()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Of("a"));
        ClusterNode next = cluster["n2"];
        cluster.Network.Cut(cluster["n3"].Id);
        await cluster["n1"].PublishAsync(Batches.Of("b"), Acks.Leader);
        await Eventually.TrueAsync(() => next.Broker.Replicas.Single().LogEnd.Value == 2, "n2 has both messages");
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(() => next.Broker.Replicas.Single().LeadingEpoch != LeaderEpoch.None, "n2 leads");

        PartitionOperation position = GroupQuery.Describe(new GroupId(Guid.NewGuid()));
        PartitionOperation backlog = new UnsettledQuery(default, Offset.Zero).ToOperation() with { Kind = OperationKind.DescribeBacklog };
        Assert.All(await Task.WhenAll(SendAsync(position), SendAsync(backlog), SendAsync(LanesReply.Query)), static code =>
            Assert.Equal(ErrorCode.OffsetNotAvailable, code)
        );
        Assert.Empty((await next.Broker.Api.Monitoring.MeasureAsync(null, default)).Partitions);

        cluster.Network.Heal(cluster["n3"].Id);
        using OperationReply known = await next.Broker.Api.Routes.OperateAsync(cluster.Partition, position, default);
        Assert.Equal(2, PositionReply.Read(known.Body.Span)?.Lag);
        Assert.Equal(2, (await next.Broker.Api.Monitoring.MeasureAsync(null, default)).Partitions[cluster.Partition].Messages);

        async Task<ErrorCode> SendAsync(PartitionOperation query)
        {
            using OperationReply reply = await next.Broker.Api.Routes.Local.OperateAsync(cluster.Partition, query, default);
            return reply.Error.Code;
        }
    }
}
