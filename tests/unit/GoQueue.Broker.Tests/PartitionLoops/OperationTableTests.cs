using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.PartitionLoops;

public sealed class OperationTableTests
{
    [Fact]
    public async Task Every_operation_has_a_handler_and_an_unknown_one_is_rejected()
    {
        await using TestBroker broker = TestBroker.Open();
        Assert.Equal(Enum.GetValues<OperationKind>(), broker.Leader.Operations.Kinds.Order());

        PartitionOperation unknown = new((OperationKind)9999, default);
        using OperationReply reply = await broker.Partitions.OperateAsync(await broker.CreateAsync("orders"), unknown, default);
        Assert.Equal(ErrorCode.MalformedRequest, reply.Error.Code);
    }
}
