using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients.Groups;

namespace GoQueue.Simulation.Clients;

/// <summary>What consumers of groups asked and were told.</summary>
internal sealed partial class ClientHistory
{
    /// <summary>The group that every worker polls for.</summary>
    public const string SharedGroup = "workers";

    public RecordedCall Receive(int client, TopicId topic, TimeSpan lease) =>
        Begin(
            client,
            Operation.Receive,
            new ReceiveValue
            {
                Topic = Name(topic),
                Group = SharedGroup,
                LeaseMillis = (long)lease.TotalMilliseconds,
            }
        );

    /// <summary>Registers a topic with declared groups.</summary>
    public void CreatedQueue(
        TopicImage topic,
        IReadOnlyList<string> groups,
        bool hasOrderedKeys,
        QueuePolicy? policy,
        bool hasDurableLeases = true
    )
    {
        topics[topic.Id] = Describe(topic) with
        {
            Queues = groups,
            HasDurableLeases = hasDurableLeases,
            HasOrderedKeys = hasOrderedKeys,
            Policy = policy,
            ReplicationFactor = topic.Settings.ReplicationFactor,
        };
        Created(topic, hasOrderedKeys);
    }

    /// <summary>Records a receive as a process of its own, so that its leases are compared with those of every other receive.</summary>
    public RecordedCall Receive(TopicId topic, string group, TimeSpan lease) =>
        BeginBeside(
            Operation.Receive,
            new ReceiveValue
            {
                Topic = Name(topic),
                Group = group,
                LeaseMillis = (long)lease.TotalMilliseconds,
            }
        );

    public static OperationValue Received(OperationValue asked, IEnumerable<LeasedMessage> messages) =>
        (ReceiveValue)asked with
        {
            Deliveries = [.. messages.Select(Describe)],
        };

    /// <summary>One message of a request that settles many: each has its own outcome.</summary>
    /// <param name="lease">Of an extension.</param>
    public RecordedCall Settle(Settlement settlement, in LeasedMessage message, TimeSpan? lease, string group = SharedGroup)
    {
        Operation operation = settlement switch
        {
            Settlement.Acknowledge => Operation.Ack,
            Settlement.Return => Operation.Nack,
            Settlement.Reject => Operation.Reject,
            _ => Operation.Extend,
        };
        return BeginBeside(
            operation,
            new SettleValue
            {
                Topic = Name(message.Partition.Topic),
                Group = group,
                Messages = [new SettledMessage(Id(message.Value), ReceiptOf(message))],
                LeaseMillis = (long?)lease?.TotalMilliseconds,
            }
        );
    }

    /// <summary>At the end: the group has nothing left there, and these were given up.</summary>
    public void Emptied(TopicId topic, IEnumerable<long> deadLetters, string group = SharedGroup)
    {
        list.Observe(
            Operation.DeadLetters,
            new DeadLettersValue
            {
                Topic = Name(topic),
                Group = group,
                Messages = [.. deadLetters.Select(Id)],
            }
        );
        list.Observe(
            Operation.QueueState,
            new QueueStateValue
            {
                Topic = Name(topic),
                Group = group,
                Messages = [],
            }
        );
    }

    private static Delivery Describe(LeasedMessage message) =>
        new()
        {
            Message = Id(message.Value),
            Partition = message.Partition.Partition.Value,
            Offset = message.Offset.Value,
            Receipt = ReceiptOf(message),
            Attempt = message.Attempt,
            IsRedelivered = message.Attempt > 1,
            Priority = message.Lane.ToString(),
        };

    private static MessageId Id(long value) => new(MessageValue.ClientOf(value), MessageValue.CounterOf(value));

    private static string ReceiptOf(in LeasedMessage message) => message.Delivery.ToString("x16");
}
