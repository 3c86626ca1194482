using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>A client with its own topic, which sends each request to a random node.</summary>
internal abstract class QueueClient(ClientWorld world, int number, string name) : SimulatedClient(world, number, name)
{
    protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public int Acknowledged { get; protected set; }

    /// <summary>The node that receives the requests instead of a random one.</summary>
    protected int? Host { get; set; }

    protected Error LastError { get; private set; }

    protected static void Complete(ClientHistory.RecordedCall call, Error error, Func<OperationValue, OperationValue>? response = null)
    {
        switch (error.Code)
        {
            case ErrorCode.None:
                call.Ok(response);
                break;
            case ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired:
                call.Refused(error);
                break;
            default:
                call.Unknown();
                break;
        }
    }

    protected async Task<T> RetryAsync<T>(Func<BrokerApi, ValueTask<Result<T>>> request)
    {
        while (true)
        {
            if (await CallAsync(request) is { IsOk: true } result)
            {
                return result.Value;
            }

            await PauseAsync(100);
        }
    }

    protected async Task<Result<T>> CallAsync<T>(Func<BrokerApi, ValueTask<Result<T>>> request)
    {
        ClientAnswer<Result<T>> response = await World.Network.CallAsync(
            Process,
            Host ?? AnyHost(),
            node => request(((ClusterBroker)node).Broker!.Api),
            Timeout
        );
        Result<T> result = response.IsKnown ? response.Value : new Error(ErrorCode.OutcomeUnknown, "no response");
        LastError = result.Error;
        World.Operations++;
        return result;
    }

    protected async Task SettleAsync(string group, Settlement settlement, LeasedMessage message, TimeSpan? lease)
    {
        ClientHistory.RecordedCall call = World.History.Settle(settlement, message, lease, group);
        SettleRequest request = new(group, settlement, [new Receipt(message.Partition, message.Offset, 1, message.Delivery)], lease);
        Result<IReadOnlyList<SettleOutcome>> settled = await CallAsync(api => api.Groups.SettleAsync(request, CancellationToken.None));
        Error error = settled.IsOk ? settled.Value[0].Error : settled.Error;
        Acknowledged += settlement == Settlement.Acknowledge && error.Code == ErrorCode.None ? 1 : 0;
        Complete(call, error);
    }

    protected Task<TopicImage> CreateAsync(CreateTopic topic) =>
        RetryAsync(async api =>
            api.Topics.Describe(topic.Name) is { IsOk: true } known ? known : await api.Topics.CreateAsync(topic, CancellationToken.None)
        );

    /// <summary>Publishes one message, without a retry.</summary>
    protected async Task<Result<Offset>> PublishAsync(TopicPartition partition, long counter)
    {
        long value = MessageValue.Of(Number, counter);
        using RecordBatchBuilder builder = new();
        using SharedBuffer built = MessageValue.Batch(builder, UnixMillis.From(Process.Time), value, 1, ProducerId.None, -1, -1);
        byte[] batch = built.Span.ToArray();
        ClientHistory.RecordedCall call = World.History.Send(Number, partition, value, 1, isCompacted: false);
        bool hasArrived = false;
        Result<Offset> stored = await CallAsync<Offset>(async api =>
        {
            if (hasArrived)
            {
                return new Error(ErrorCode.OutcomeUnknown, "the network repeated the request");
            }

            hasArrived = true;
            PublishReceipt receipt = await api.Routes.PublishAsync(new PublishRequest(partition, SharedBuffer.CopyOf(batch), Acks.All));
            return receipt.IsOk ? receipt.BaseOffset : receipt.Error;
        });
        if (stored.IsOk)
        {
            call.Stored(stored.Value);
        }
        else
        {
            call.Unknown();
        }

        return stored;
    }
}
