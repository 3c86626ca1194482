using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Transactions;

[Trait("Speed", "Slow")]
public sealed class LostAnswerTests
{
    /// <summary>
    /// Goal: an answer that is lost between two nodes does not hold up the ends of transactions. Method: the node that ends some never
    /// hears that the first markers are written, and answers to forwarded requests have ten minutes. Some of the ids are looked after by
    /// that node, so no other one helps.
    /// </summary>
    [Fact]
    public async Task Markers_are_sent_again_soon_when_the_leader_is_not_heard()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, configure: static options =>
            options with
            {
                Forwarding = new() { Timeout = TimeSpan.FromMinutes(10) },
            }
        );
        await cluster.CreateAsync(TopicSettings.Default, partitions: 1, "n1", "n2");
        ITransactionRequests transactions = cluster["n2"].Broker.Api.Transactions;
        List<TransactionReference> open = [];
        foreach (string id in Enumerable.Range(0, 8).Select(static i => $"client-{i}"))
        {
            TransactionId begun = (await transactions.BeginAsync(new BeginRequest(id, null, string.Empty), default)).Value.Current;
            ProducerIdentity producer = new(begun.Producer, begun.Epoch);
            Assert.True((await cluster["n1"].PublishAsync(Batches.Within(producer, 0, id))).IsOk);
            open.Add(new TransactionReference(id, producer));
        }

        int lost = 0;
        cluster["n2"].Peers.LosesAnswer = kind =>
            kind == PeerMessageKind.ForwardedFetch && Interlocked.Exchange(ref lost, 1) == 0
                ? new TaskCompletionSource<bool>().Task
                : Task.FromResult(false);
        await Task.WhenAll(open.Select(one => transactions.EndAsync(one, isCommit: true, default).AsTask()));
        await Eventually.TrueAsync(
            async () => (await transactions.ListAsync(default)).Value.OpenCount == 0,
            "every marker is known to be written"
        );
        Assert.Equal(1, lost);
    }
}
