using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Publishes each message once. A few keys are in use at a time, and each is then left alone.</summary>
internal sealed class Producer(SwarmWorld world) : Actor(world, "producer")
{
    /// <summary>The recent messages with the positions that their publishes returned.</summary>
    public List<(Message Message, PartitionIndex Partition, Offset Offset)> Handles { get; } = [];

    public async Task RunAsync()
    {
        while (IsWild)
        {
            Process.Start(PublishAsync, "publish");
            await PauseAsync(Random.Below(3) == 0 ? 600 / World.Plan.Scale : 30);
        }
    }

    public async Task<bool> PublishAsync()
    {
        bool isSqs = Uses(Feature.Sqs, 2);
        OpenTransaction? transaction = !isSqs && Uses(Feature.Transaction, 8) ? await BeginAsync() : null;
        Message message = Create(DrawKey(), transaction?.Call ?? Ledger.Begin(), isSqs, isAlone: true, transaction is null);
        List<Message> batch = [message];
        for (
            int more =
                isSqs || message.Due is not null || message.IsUnique
                    ? 0
                    : Random.Below(Random.Below(Has(Feature.Transaction) ? 3 : 10) == 0 ? 4 : (2 * World.Plan.Scale) - 1);
            more > 0;
            more--
        )
        {
            batch.Add(
                Create(
                    DrawKey() is var key && PartitionOf(key) == PartitionOf(message.Key) ? key : message.Key,
                    message.Publish,
                    isSqs,
                    isAlone: false,
                    false
                )
            );
        }

        bool isStored = await (isSqs ? SendAsync(message) : StoreAsync(batch, transaction?.Reference.Producer));
        if (transaction is null)
        {
            Confirm(message.Publish, isStored);
            return isStored;
        }

        await PauseAsync(SwarmPlan.Millis(Random) / 4);
        return await EndAsync(transaction, isStored && Random.Below(3) > 0);
    }

    private string DrawKey() => $"k{(Ledger.NextSerial / (Has(Feature.Compaction) ? 2 : 3)) + Random.Below(4)}";

    private PartitionIndex PartitionOf(string key) => World.Topic.PartitionOf(Encoding.UTF8.GetBytes(key));

    /// <summary>Some TTLs outlast the run.</summary>
    private Message Create(string key, Call publish, bool isSqs, bool isAlone, bool mayBeUnique)
    {
        Message message = new(Ledger.NextSerial, isSqs && !Has(Feature.KeyOrder) ? $"none-{Ledger.NextSerial}" : key, publish)
        {
            Due =
                Uses(Feature.Delay, 4) && isAlone && !(isSqs && Has(Feature.KeyOrder))
                    ? World.Now + (isSqs ? 1000 : SwarmPlan.Millis(Random))
                    : null,
            Ttl = Uses(Feature.Ttl, 4) && !isSqs ? SwarmPlan.Millis(Random) / 2 * (Random.Below(4) == 0 ? 100 : 1) : null,
            IsFiltered = key.EndsWith('7') && (!isSqs || Has(Feature.KeyOrder)),
            IsTombstone = Uses(Feature.Compaction, 4),
            IsUnique = Uses(Feature.Unique, 2) && HasHistory && !isSqs && mayBeUnique,
            IsOfSqs = isSqs,
        };
        message.Replaces = message.IsUnique && Has(Feature.Replace) && Random.Below(3) > 0;
        Ledger.Add(message);
        message.Effects.AddRange(message.Due is { } due ? [(Feature.Delay, due)] : []);
        return message;
    }

    /// <summary>Publishes through the SNS topic, and retries once as an AWS SDK does.</summary>
    private async Task<bool> NotifyAsync(string topic, Message message)
    {
        string id = $"{message.Serial}";
        string parameters = Has(Feature.KeyOrder)
            ? $"Message={id}&MessageGroupId={message.Key}&MessageDeduplicationId={id}"
            : $"Message={id}";
        message.IsNotification = true;
        Call call = Ledger.Begin();
        if (!await TryAsync() && !(IsWild && await TryAsync()))
        {
            return false;
        }

        // For the rules of the queue, the publish ends when the queue must have its copy.
        Confirm(call, isOk: true);
        if (await FindSnsLogAsync() is { } log)
        {
            Offset end = (await RetryAsync(api => api.Routes.OffsetsAsync(log, default))).HighWatermark;
            while (RelayedEndOf(log, World.Topic.Name) < end)
            {
                await PauseAsync(200);
            }
        }

        return true;

        async Task<bool> TryAsync()
        {
            Result<JsonNode> result = await ChangeAsync(
                api => new SqsClient(api, Process.Time) { InvocationId = id }.CallSnsAsync("Publish", topic, parameters),
                isPatient: true
            );
            message.Sequence = result.IsOk && (string?)result.Value["SequenceNumber"] is { } number ? (ulong.Parse(number), call) : null;
            return result.IsOk
                || (
                    World.Plan.Bug == SwarmBug.HiddenSnsFailure
                    && result.Error.Detail.Contains("has not accepted", StringComparison.Ordinal)
                );
        }
    }

    private async Task<bool> SendAsync(Message message)
    {
        object request = Has(Feature.KeyOrder)
            ? new
            {
                MessageBody = $"{message.Serial}",
                MessageGroupId = message.Key,
                MessageDeduplicationId = $"{message.Serial}",
            }
            : new { MessageBody = $"{message.Serial}", DelaySeconds = message.Due is null ? 0 : 1 };
        string queue = World.Topic.Name;
        bool isStored =
            World.SnsTopic is { } topic && message is { Due: null } && message.Serial % 2 == 0
                ? await NotifyAsync(topic, message)
                : (await ChangeAsync(api => new SqsClient(api, Process.Time).CallAsync("SendMessage", queue, request))).IsOk;
        if (isStored && message.Due is null)
        {
            message.LocatedAt = Math.Min(message.LocatedAt, World.Now);
        }

        return isStored;
    }

    private async Task<bool> StoreAsync(List<Message> messages, ProducerIdentity? transaction)
    {
        Message message = messages[0];
        TopicImage topic = World.Topic;
        TopicPartition partition = new(topic.Id, PartitionOf(message.Key));
        byte[] batch = BatchOf(messages, message.Due is null ? transaction : null);
        if (!(await ChangeAsync(RequestAsync)).TryGet(out StoredMessage stored, out _))
        {
            return false;
        }

        if (message.IsUnique)
        {
            message.Effects.Add((Feature.Unique, World.Now));
        }

        // A node that forwards a publish can retry it, and then finds its own first attempt.
        if (stored.IsDuplicate)
        {
            message.IsDuplicate = message.Publish.IsRejected = Handles.Exists(one =>
                (one.Partition, one.Offset) == (stored.MovedTo ?? partition.Partition, stored.Offset)
            );
            SimulationFailure.Unless(
                !message.Replaces || !message.IsDuplicate || Has(Feature.Promotion),
                "W3",
                $"a replacing job is dropped: {message}"
            );
            return message.IsDuplicate;
        }

        foreach ((int index, Message one) in messages.Index())
        {
            Handles.Add((one, stored.MovedTo ?? partition.Partition, stored.Offset + index));
            if (one.Due is null)
            {
                Ledger.Locate(one, Handles[^1].Partition.Value, Handles[^1].Offset.Value);
            }
        }

        if (message.IsUnique && Random.Coin() && !Has(Feature.Promotion))
        {
            Process.Start(RepeatAsync, "retry");
        }

        return true;

        // The retry of a stored publish is a duplicate, even after its job has ended.
        async Task RepeatAsync()
        {
            await PauseAsync(SwarmPlan.Millis(Random));
            Result<StoredMessage> again = await ChangeAsync(RequestAsync);
            SimulationFailure.Unless(!again.IsOk || again.Value.IsDuplicate, "W3", $"the retry of a unique job is stored: {message}");
        }

        async ValueTask<Result<StoredMessage>> RequestAsync(BrokerApi api)
        {
            IDelayedRequests delayed = transaction is { } open ? api.Delayed.In(open) : api.Delayed;
            IdHash id = message.IsUnique ? IdHash.Of(Encoding.UTF8.GetBytes(message.Key)) : default;
            PublishReceipt receipt = message.Due is { } due
                ? await delayed.ScheduleAsync(
                    partition,
                    [new(new UnixMillis(SwarmWorld.Epoch + (long)due), batch) { Id = id, IsRoutedByKey = true }],
                    topic.Partitions.Count
                )
                : await api.Routes.PublishAsync(
                    new(partition, SharedBuffer.CopyOf(batch), Acks.All) { KnownPartitions = topic.Partitions.Count }
                );
            return receipt.IsOk ? receipt.Find(0) : receipt.Error;
        }
    }

    private byte[] BatchOf(List<Message> messages, ProducerIdentity? transaction)
    {
        PriorityLane lane = Uses(Feature.Priority, 2) ? (PriorityLane)Random.Below(5) : PriorityLane.Normal;
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: lane, isTransactional: transaction is not null);
        foreach (Message message in messages)
        {
            List<RecordHeader> headers = [RecordHeader.OfText("serial", $"{message.Serial}")];
            int divisor = World.Plan.Bug == SwarmBug.ShortTtl ? 1000 : 1;
            headers.AddRange(message.Ttl is { } ttl ? [RecordHeader.OfText(RecordTtl.HeaderName, $"{Math.Max(1, ttl / divisor)}")] : []);
            headers.AddRange(message.IsUnique ? [UniqueJob.ToHeader($"{message.Serial}", message.Key)] : []);
            headers.AddRange(message.Replaces ? [UniqueJob.ToReplaceHeader(headers[^1])] : []);
            headers.AddRange(Uses(Feature.Priority, 4) ? [RecordHeader.OfText(FairnessKey.HeaderName, message.Key)] : []);
            message.Effects.AddRange(lane == PriorityLane.Normal ? [] : [(Feature.Priority, World.Now)]);
            byte[] key = Encoding.UTF8.GetBytes(message.Key);
            byte[] value = Encoding.UTF8.GetBytes($"{message.Serial}");
            builder.TryAppend(
                UnixMillis.From(Process.Time),
                key,
                false,
                value,
                message.IsTombstone,
                [.. headers],
                int.MaxValue,
                message.IsUnique ? key : []
            );
        }

        using SharedBuffer batch = transaction is { } open ? builder.Build(open.Id, open.Epoch, 0) : builder.Build();
        return batch.Span.ToArray();
    }
}
