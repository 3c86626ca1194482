using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Groups;

public sealed class GroupDeletionTests
{
    [Fact]
    public async Task A_concurrent_change_does_not_fail_a_deletion()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        for (int i = 0; i < 20; i++)
        {
            await new Worker(broker.Groups, "billing", "orders").PollAsync();
            Task pausing = broker.Groups.PauseAsync("billing", isPaused: true, default).AsTask();
            Assert.Equal(ErrorCode.None, (await broker.Groups.DeleteAsync("billing", default)).Code);
            await pausing;
            Assert.False(broker.Metadata.Image.FindGroup("billing").IsOk);
        }
    }
}
