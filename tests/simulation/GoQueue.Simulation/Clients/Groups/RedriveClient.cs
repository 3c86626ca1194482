using GoQueue.Broker;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Runs redrives under faults on a topic of its own. In each round it publishes messages, lets two groups reject some of them, and redrives
/// the dead letters. The history checker compares the copies that each group received with the dead-letter topic (Q11).
/// </summary>
internal sealed class RedriveClient(ClientWorld world, int number) : SimulatedClient(world, number, "redriver")
{
    private const string Source = "redriven";
    private const string DeadLetters = "redriven.dlq";
    private const int MessagesPerRound = 4;

    private static readonly string[] Groups = ["billing", "mail"];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private string lastFailure = "none";

    public int JobsUnderFaults { get; private set; }

    public override string ToString() => $"{Process.Name}, last failure: {lastFailure}";

    protected override async Task WorkAsync()
    {
        TopicPartition source = await CreateAsync(Source);
        TopicPartition deadLetters = await CreateAsync(DeadLetters);
        long counter = 0;
        do
        {
            await PublishAsync(source, MessageValue.Of(Number, counter));
            counter += MessagesPerRound;
            do
            {
                foreach (string group in Groups)
                {
                    await DrainAsync(source.Topic, group);
                }
            } while (await RedriveAsync(deadLetters, source));
        } while (!World.IsStopping);

        List<(string Group, long Value)> all = [];
        Offset end = await AwaitStableEndAsync(deadLetters);
        for (Offset next = Offset.Zero; next < end; )
        {
            FetchRequest request = new(deadLetters, next, 1 << 20, TimeSpan.Zero);
            using FetchResult read = await RetryAsync<FetchResult>(async api =>
                await api.Routes.FetchAsync(request, default) is var result && result.IsOk ? result : result.Error
            );
            all.AddRange(Read(read.Slices).Values.Select(static record => (record.Headers.Group, record.Value)));
            next = read.NextOffset;
        }

        Array.ForEach(Groups, group =>
            World.History.Redriven(source.Topic, group, all.Where(one => one.Group == group).Select(static one => one.Value))
        );
    }

    private async Task<TopicPartition> CreateAsync(string name)
    {
        CreateTopic request = new(name, 1, new TopicSettingsPatch { RetentionMillis = -1, MaxAttempts = 1000 });
        TopicImage topic = await RetryAsync(async api =>
        {
            await api.Topics.CreateAsync(request, default);
            return api.Topics.Describe(name);
        });
        return new TopicPartition(topic.Id, new PartitionIndex(0));
    }

    private Task<Offset> PublishAsync(TopicPartition partition, long firstValue) =>
        RetryAsync<Offset>(async api =>
        {
            using RecordBatchBuilder builder = new();
            PublishRequest request = new(
                partition,
                MessageValue.Batch(builder, api.Delayed.Now, firstValue, MessagesPerRound, ProducerId.None, -1, -1, hasIds: true),
                Acks.All
            );
            PublishReceipt receipt = await api.Routes.PublishAsync(request);
            return receipt.IsOk ? receipt.BaseOffset : receipt.Error;
        });

    /// <summary>Rejects about half of the originals and acknowledges all other messages, until the group has no lag.</summary>
    private async Task DrainAsync(TopicId topic, string group)
    {
        PollRequest poll = new(group, [Source], 10, 4096, TimeSpan.FromMilliseconds(50), Timeout) { Consumer = Process.Name };
        GroupDescription description;
        do
        {
            using PollResult polled = await RetryAsync(api => api.Groups.PollAsync(poll, default));
            Dictionary<Offset, (DeadLetterHeaders Headers, long Value)> records = Read(
                polled.Partitions.SelectMany(static partition => partition.Slices)
            );
            List<LeasedMessage> messages = LeasedMessage.Read(polled, Process.Name);
            List<LeasedMessage> copies = messages.FindAll(message => records[message.Offset].Headers.Redrives > 0);
            World.History.ReceivedRedriven(Number, topic, group, copies);
            foreach (
                IGrouping<Settlement, LeasedMessage> same in messages.GroupBy(message =>
                    copies.Contains(message) || Random.Coin() ? Settlement.Acknowledge : Settlement.Reject
                )
            )
            {
                SettleRequest settle = new(
                    group,
                    same.Key,
                    [.. same.Select(static message => (Receipt?)new Receipt(message.Partition, message.Offset, 1, message.Delivery))]
                );
                await RetryAsync(api => api.Groups.SettleAsync(settle, default));
            }

            description = await RetryAsync(api => api.Groups.DescribeAsync(group, default));
        } while (description.Partitions is not [{ Error.Code: ErrorCode.None, Lag: 0 }]);
    }

    /// <summary>Runs one redrive to its end. Returns false if no dead letters were left.</summary>
    private async Task<bool> RedriveAsync(TopicPartition deadLetters, TopicPartition source)
    {
        await AwaitStableEndAsync(deadLetters);
        Redrive job = await RetryAsync(api =>
            api.Redrives.PlanAsync(DeadLetters, new RedriveChoice(), Process.Name, static _ => true, default)
        );
        long id = job.Id;
        JobsUnderFaults += job.Letters > 0 && !World.IsStopping ? 1 : 0;
        while (job is { Letters: > 0, State: RedriveState.Planned or RedriveState.Running })
        {
            await PauseAsync(50);
            job = await RetryAsync(async api =>
            {
                // The start is rejected if the job has finished, or if a lagging node counted redriven messages for the plan.
                Result<Redrive> started = await api.Redrives.StartAsync(id, default);
                if (started.Error.Code == ErrorCode.PreconditionFailed)
                {
                    await api.Redrives.CancelAsync(id, default);
                }

                return await api.Redrives.GetAsync(id, default);
            });
            lastFailure = job.Error ?? lastFailure;
        }

        await AwaitStableEndAsync(source);
        return job.Letters > 0;
    }

    private Task<Offset> AwaitStableEndAsync(TopicPartition partition) =>
        RetryAsync<Offset>(async api =>
            (await api.Routes.OffsetsAsync(partition, default)).TryGet(out PartitionOffsets range, out _)
            && range.LastStable == range.HighWatermark
                ? range.LastStable
                : new Error(ErrorCode.OffsetNotAvailable, $"{partition} has no leader or an open transaction")
        );

    private async Task<T> RetryAsync<T>(Func<BrokerApi, ValueTask<Result<T>>> call)
    {
        while (true)
        {
            ClientAnswer<Result<T>> response = await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => call(((ClusterBroker)node).Broker!.Api),
                Timeout
            );
            World.Operations++;
            if (response is { IsKnown: true, Value.IsOk: true })
            {
                return response.Value.Value;
            }

            lastFailure = response.IsKnown ? response.Value.Error.ToString() : "no response";
            await PauseAsync(50);
        }
    }

    private static Dictionary<Offset, (DeadLetterHeaders Headers, long Value)> Read(IEnumerable<BufferSlice> slices)
    {
        Dictionary<Offset, (DeadLetterHeaders, long)> records = [];
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                using RecordBatchReader reader = RecordBatchReader.Open(
                    new RecordBatchHeader(batch).IsControl ? [] : batch,
                    RecordReadLimits.Default,
                    out _
                );
                foreach (Record record in reader)
                {
                    records[record.Offset] = (DeadLetterHeaders.Of(record), MessageValue.Read(record));
                }
            }
        }

        return records;
    }
}
