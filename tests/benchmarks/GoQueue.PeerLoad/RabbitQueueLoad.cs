using System.Diagnostics;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace GoQueue.PeerLoad;

/// <summary>The load on a RabbitMQ quorum queue that corresponds to <c>goqueue bench queue</c>.</summary>
internal static class RabbitQueueLoad
{
    /// <summary>Fills the queue, and returns the messages that the workers receive and acknowledge per second.</summary>
    public static async Task<double> ConsumeAsync(int port, int workers, int messages)
    {
        using CancellationTokenSource timeout = new(TimeSpan.FromMinutes(5));
        await FillAsync(port, messages, timeout.Token);
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int left = messages;
        TimeSpan elapsed = default;
        long start = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkAsync(timeout.Token)));
        return messages / elapsed.TotalSeconds;

        async Task WorkAsync(CancellationToken cancel)
        {
            await using IConnection connection = await new ConnectionFactory { HostName = "127.0.0.1", Port = port }.CreateConnectionAsync(
                cancel
            );
            await using IChannel channel = await connection.CreateChannelAsync(cancellationToken: cancel);
            await channel.BasicQosAsync(0, Load.MaxInFlight, global: false, cancel);
            AsyncEventingBasicConsumer consumer = new(channel);
            consumer.ReceivedAsync += async (_, delivery) =>
            {
                await channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, cancel);
                if (Interlocked.Decrement(ref left) == 0)
                {
                    elapsed = Stopwatch.GetElapsedTime(start);
                    done.SetResult();
                }
            };
            await channel.BasicConsumeAsync(RabbitPeer.Queue, autoAck: false, consumer, cancel);
            await done.Task.WaitAsync(cancel);
        }
    }

    private static async Task FillAsync(int port, int messages, CancellationToken cancel)
    {
        await using RabbitPeer peer = await RabbitPeer.ConnectAsync(port);
        byte[] message = Load.NewMessage();
        for (int i = 0; i < messages; i++)
        {
            await peer.SendAsync(message);
        }

        while (peer.Confirmed < messages)
        {
            await Task.Delay(10, cancel);
        }
    }
}
