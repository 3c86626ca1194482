using GoQueue.Server.Protocols.Connections;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Tests.Hosting;

public sealed class ConnectionPacerTests
{
    [Fact]
    public async Task Other_work_waits_for_only_a_few_of_many_new_connections()
    {
        int started = 0;
        ConnectionDelegate serve = new ConnectionPacer().Connections(_ => Task.FromResult(++started));
        TaskFactory queue = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

        (Task all, Task<int> heartbeat) = await Enqueue(() =>
            (Task.WhenAll(Enumerable.Range(0, 5000).Select(_ => serve(null!))), Enqueue(() => started))
        );

        await all;
        Assert.Equal((Environment.ProcessorCount, 5000), (await heartbeat, started));

        Task<T> Enqueue<T>(Func<T> work) => queue.StartNew(work, CancellationToken.None, TaskCreationOptions.None, queue.Scheduler!);
    }
}
