using RabbitMQ.Client;

namespace GoQueue.PeerLoad;

/// <summary>A quorum queue: it flushes what it confirms.</summary>
internal sealed class RabbitPeer : IPeer
{
    public const string Queue = "bench";
    private static readonly BasicProperties Persistent = new() { Persistent = true };
    private readonly IConnection connection;
    private readonly IChannel channel;
    private readonly HashSet<ulong> early = []; // confirmed before some message ahead of them
    private ulong upTo; // all up to this tag are confirmed
    private long confirmed;

    private RabbitPeer(IConnection connection, IChannel channel)
    {
        this.connection = connection;
        this.channel = channel;
        channel.BasicAcksAsync += (_, acknowledged) =>
        {
            Confirm(acknowledged.DeliveryTag, acknowledged.Multiple);
            return Task.CompletedTask;
        };
    }

    public long Confirmed => Volatile.Read(ref confirmed);

    public static async Task<RabbitPeer> ConnectAsync(int port)
    {
        IConnection connection = await new ConnectionFactory { HostName = "127.0.0.1", Port = port }.CreateConnectionAsync();
        IChannel channel = await connection.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: false)
        );
        await channel.QueueDeclareAsync(
            Queue,
            durable: true,
            exclusive: false,
            autoDelete: false,
            new Dictionary<string, object?> { ["x-queue-type"] = "quorum" }
        );
        return new RabbitPeer(connection, channel);
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> message) =>
        channel.BasicPublishAsync(string.Empty, Queue, mandatory: false, Persistent, message);

    public async ValueTask DisposeAsync()
    {
        await channel.DisposeAsync();
        await connection.DisposeAsync();
    }

    private void Confirm(ulong tag, bool isMultiple)
    {
        early.Add(tag);
        while (early.Remove(upTo + 1) || (isMultiple && upTo < tag))
        {
            upTo++;
        }

        Volatile.Write(ref confirmed, (long)upTo + early.Count);
    }
}
