using GoQueue.Client.Producing;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Client.Transport;
using GoQueue.Client.Wire;
using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Tests.Producing;

/// <summary>A waiter that is resumed by the end of an operation sees that the operation has ended. No timer is needed to continue.</summary>
public sealed class WakeUpTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_call_accepts_the_next_write_when_it_signals_the_end_of_a_write()
    {
        await using ScriptedServer server = await ScriptedServer.StartAsync();
        server.AddTopic("t");
        TaskCompletionSource respond = new(TaskCreationOptions.RunContinuationsAsynchronously);
        server.BeforePublish = () => respond.Task; // a response would set the signal again
        using GrpcChannel channel = new(new GoQueueClientOptions { Address = server.Address }, new Uri($"http://{server.Address}"));
        AsyncSignal signal = new(runsInline: true); // resumes the waiter at the earliest possible time
        await using PublishCall call = new(channel, signal);
        byte[] batch = new byte[3 << 20]; // exceeds the flow control window, so the write completes asynchronously
        PublishRequestFrame frame = new(1, "t"u8.ToArray(), 0, ProducerAcks.All, 1);
        byte[] bytes = new byte[frame.MaxSize(batch.Length)];

        await Task.Run(async () =>
            {
                await WritableAsync();
                call.Write(bytes.AsMemory(0, frame.Write(bytes, batch)));
                await WritableAsync();
            })
            .WaitAsync(Limit);

        Assert.Null(call.Failure);
        respond.SetResult();

        async Task WritableAsync()
        {
            while (!call.CanWrite && call.Failure is null)
            {
                await signal.WaitAsync();
            }
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_send_that_follows_a_failed_metadata_request_starts_another()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(); // the clock stands still, so no send expires
        GoQueueProducer producer = fixture.Producer();

        await Task.Run(async () =>
        {
            for (int send = 0; send < 3000; send++)
            {
                Task sent = producer.SendAsync("missing", ProducerMessage.OfText("k", "v")).AsTask();
                await sent.WaitAsync(Limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

                Assert.Equal(ErrorCode.UnknownTopic, Assert.IsType<GoQueueException>(sent.Exception?.InnerException).Code);
            }
        });
    }
}
