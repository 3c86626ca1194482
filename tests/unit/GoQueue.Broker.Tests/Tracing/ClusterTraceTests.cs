using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tracing;

public sealed class ClusterTraceTests
{
    /// <summary>Method: one leader takes the message, another one delivers it after the first was stopped and has come back.</summary>
    [Fact]
    public async Task Any_node_tells_what_all_have_recorded_and_who_did_not_answer()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: Traced.On);
        await cluster.CreateAsync(new TopicSettings { Tracing = new TraceSampling(TraceSampling.All, IsFlagged: false) });
        await cluster["n1"].PublishAsync(Traced.Batch(Traced.Parent()));
        await Eventually.TrueAsync(
            async () => (await cluster["n1"].Broker.Api.Traces.GetAsync()).Sum(static one => one.Events.Count) == 3,
            "the first leader has recorded its part, which it forgets when it goes"
        );
        await cluster.ElectAsync("n2");
        Worker worker = new(cluster["n3"].Broker.Api.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync(wait: TimeSpan.FromSeconds(30)));

        TraceQueryResult found = await cluster["n3"].Broker.Api.Traces.GetAsync(Traced.TraceId, maySee: null, CancellationToken.None);
        await Eventually.TrueAsync(
            async () =>
                (found = await cluster["n3"].Broker.Api.Traces.GetAsync(Traced.TraceId, maySee: null, CancellationToken.None)).Messages.Sum(
                    static one => one.Events.Count
                ) == 5,
            "all steps are recorded"
        );

        MessageTrace trace = Assert.Single(found.Messages);
        Assert.Equal("n1 n1 n1 n2 n2", string.Join(' ', trace.Events.Select(static one => one.Node)));
        Assert.Equal("Received Stored Replicated Leased Acked", trace.Steps());
        Assert.Empty(found.Silent);

        cluster.Network.Cut(new NodeId("n1"));
        found = await cluster["n3"].Broker.Api.Traces.GetAsync(Traced.TraceId, maySee: null, CancellationToken.None);
        Assert.Equal([new NodeId("n1")], found.Silent);
        Assert.Equal(3, (await cluster["n3"].Broker.Api.Traces.DescribeAsync(CancellationToken.None)).Count);
    }
}
