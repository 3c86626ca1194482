using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace GoQueue.PeerLoad;

/// <summary>
/// JetStream, a stream in files. Published without waiting, as `nats bench` does: confirmations come to a subject of ours.
/// </summary>
internal sealed class NatsPeer : IPeer
{
    private const string Subject = "bench";
    private readonly NatsConnection connection;
    private readonly string replies;
    private readonly Task counting;
    private readonly CancellationTokenSource stopping = new();
    private long confirmed;

    private NatsPeer(NatsConnection connection)
    {
        this.connection = connection;
        replies = connection.NewInbox();
        counting = CountAsync();
    }

    public long Confirmed => Volatile.Read(ref confirmed);

    public static async Task<NatsPeer> ConnectAsync(int port)
    {
        NatsConnection connection = new(new NatsOpts { Url = $"nats://127.0.0.1:{port}", SubPendingChannelCapacity = 65536 });
        await connection.ConnectAsync();
        await new NatsJSContext(connection).CreateStreamAsync(new StreamConfig("bench", [Subject]) { Storage = StreamConfigStorage.File });
        NatsPeer peer = new(connection);
        await connection.PingAsync(); // the subscription is there
        return peer;
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> message) => connection.PublishAsync(Subject, message, replyTo: replies);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await counting;
        await connection.DisposeAsync();
        stopping.Dispose();
    }

    private async Task CountAsync()
    {
        try
        {
            await foreach (
                NatsMsg<NatsMemoryOwner<byte>> reply in connection.SubscribeAsync<NatsMemoryOwner<byte>>(
                    replies,
                    cancellationToken: stopping.Token
                )
            )
            {
                using NatsMemoryOwner<byte> answer = reply.Data;
                if (answer.Span.IndexOf("\"error\""u8) >= 0)
                {
                    throw new InvalidOperationException("JetStream refused a message");
                }

                Volatile.Write(ref confirmed, confirmed + 1);
            }
        }
        catch (OperationCanceledException)
        {
            // disposed
        }
    }
}
