using GoQueue.Broker.Positions;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Tests.Transactions;

public sealed class PendingOffsetTests
{
    [Fact]
    public async Task A_late_move_by_retention_does_not_supersede_the_offset_of_an_open_transaction()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        OffsetCommit commit = new("audit", string.Empty, -1, [new StoredOffset(partition, Offset.Zero)]);
        Assert.Equal(default, await broker.Api.Offsets.CommitAsync(commit, default));
        StoredOffset seen = Assert.Single(broker.Metadata.Image.Offsets.In(partition));

        TransactionReference transaction = await TransactionSteps.BeginAsync(broker, "audit");
        commit = commit with { Offsets = [new StoredOffset(partition, new Offset(3))], Transaction = transaction.Producer };
        Assert.Equal(default, await broker.Api.Offsets.CommitAsync(commit, default));
        OffsetChange move = new(OffsetChangeKind.Reset, seen.Group, [seen with { Offset = new Offset(2) }])
        {
            SeenSequence = seen.Sequence,
        };
        Assert.True((await broker.Metadata.ProposeAsync(new AlterOffsetsCommand([move]), default)).IsOk);
        Assert.True((await broker.Transactions.EndAsync(transaction, true, default)).IsOk);

        Assert.Equal(3, Assert.Single(broker.Metadata.Image.Offsets.In(partition)).Offset.Value);
    }
}
