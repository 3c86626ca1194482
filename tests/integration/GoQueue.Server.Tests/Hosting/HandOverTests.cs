using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

public sealed class HandOverTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_shutdown_closes_the_broker_although_the_leadership_transfer_is_stuck()
    {
        TaskCompletionSource transfer = new();
        bool isClosed = false;
        await using TestNode node = await TestNode.StartAsync(["shutdown-timeout=2s"], broker =>
            broker with
            {
                HandOverAsync = () => transfer.Task,
                CloseAsync = async () =>
                {
                    await broker.CloseAsync();
                    isClosed = true;
                },
            }
        );

        try
        {
            await node.Host.StopAsync().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.True(isClosed);
        }
        finally
        {
            transfer.SetResult();
        }
    }
}
