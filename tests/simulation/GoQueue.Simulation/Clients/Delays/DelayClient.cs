using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Delays;

/// <summary>
/// Publishes messages for later, cancels some, puts others off, and has some replaced by their schedule key (D1 to D6). At the end it waits
/// until nothing waits any more.
/// </summary>
internal sealed class DelayClient(ClientWorld world, int number) : SimulatedClient(world, number, "delay")
{
    private readonly RecordBatchBuilder builder = new();
    private readonly List<(TopicPartition Partition, Offset Offset, long Value)> waiting = [];
    private readonly Dictionary<TopicPartition, long> keyed = []; // what was last stored under this client's schedule key
    private readonly List<(TopicPartition Partition, long Value, Offset By)> replaced = [];
    private long counter;
    private int keys;

    private string stuckOn = "nothing";

    public override string ToString() => $"{Process.Name} waits for {stuckOn}";

    /// <summary>Messages that were accepted for later.</summary>
    public int Accepted { get; private set; }

    /// <summary>At the end, when all was read: what was replaced stands before the record that replaced it, or nowhere (D4).</summary>
    public void CheckReplaced()
    {
        foreach ((TopicPartition partition, long value, Offset by) in replaced)
        {
            long? offset = World.HistoryOf(partition).OffsetOf(value);
            SimulationFailure.Unless(
                offset is null || offset < by.Value,
                "D4",
                $"a message of {partition} was replaced at {by}, and delivered at {offset}"
            );
        }
    }

    protected override async Task WorkAsync()
    {
        while (!World.IsStopping)
        {
            if (World.Partitions.Count == 0)
            {
                await PauseAsync(20);
                continue;
            }

            await ScheduleAsync(Random.Pick(World.Partitions));
            if (waiting.Count > 0 && Random.Below(4) == 0)
            {
                await ChangeAsync(Random.Pick(waiting));
            }

            await PauseAsync(30);
        }

        foreach (TopicImage topic in World.Topics.ToArray())
        {
            while (!await IsEmptyAsync(topic))
            {
                await PauseAsync(100);
            }
        }
    }

    private async Task ScheduleAsync(TopicPartition partition)
    {
        PartitionHistory history = World.HistoryOf(partition);
        long value = MessageValue.Of(Number, counter++);
        int delay = Random.Coin() ? Random.Below(100) : Random.Below(3000);
        UnixMillis now = UnixMillis.From(Process.Time);
        using SharedBuffer batch = MessageValue.Batch(builder, now, value, 1, ProducerId.None, -1, -1, history.IsCompacted);
        bool isKeyed = Random.Below(3) == 0;
        bool isReplacing = keyed.TryGetValue(partition, out long old) && isKeyed;
        DelayedMessage message = new(
            new UnixMillis(now.Value + delay),
            isKeyed ? WithKey(batch.Span, $"{Number}.{keys}") : batch.Span.ToArray()
        );
        if (isReplacing)
        {
            World.History.Cancel(Number, partition, old).Unknown(); // if it still waits
            waiting.RemoveAll(known => known.Partition == partition && known.Value == old);
        }

        ClientHistory.RecordedCall call = World.History.Schedule(Number, partition, value, delay, history.IsCompacted);
        ClientAnswer<PublishReceipt> answer = await World.Network.CallAsync(
            Process,
            HostFor(partition),
            node => node.Delayed.ScheduleAsync(partition, [message]),
            TimeSpan.FromSeconds(1)
        );
        World.Operations++;
        if (answer is { IsKnown: true, Value.IsOk: true })
        {
            call.Ok();
            Accepted++;
            waiting.Add((partition, answer.Value.BaseOffset, value));
            if (isReplacing)
            {
                replaced.Add((partition, old, answer.Value.BaseOffset));
            }

            if (isKeyed)
            {
                keyed[partition] = value;
            }

            return;
        }

        if (isKeyed)
        {
            keys++; // the request may arrive yet, and would replace what comes after it
            keyed.Clear();
        }

        TryAnotherHost(partition);
        if (
            !answer.IsKnown
            || answer.Value.Error.Code
                is ErrorCode.OutcomeUnknown
                    or ErrorCode.NotEnoughReplicasAfterAppend
                    or ErrorCode.Timeout
                    or ErrorCode.StorageFailure
        )
        {
            call.Unknown();
        }
        else
        {
            call.Refused(answer.Value.Error);
            history.Failed(value, 1);
        }
    }

    private static byte[] WithKey(ReadOnlySpan<byte> batch, string scheduleKey)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        using RecordBatchBuilder keyed = new();
        foreach (Record record in reader)
        {
            keyed.TryAppendCopy(record.Timestamp, record, "goqueue-schedule-key"u8, Encoding.ASCII.GetBytes(scheduleKey), int.MaxValue);
        }

        using SharedBuffer built = keyed.Build();
        return built.Span.ToArray();
    }

    private async Task ChangeAsync((TopicPartition Partition, Offset Offset, long Value) message)
    {
        if (Random.Coin())
        {
            UnixMillis later = new(UnixMillis.From(Process.Time).Value + 3000 + Random.Below(500)); // never earlier than was said
            await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => node.Delayed.MoveAsync(message.Partition, message.Offset, later, CancellationToken.None),
                TimeSpan.FromSeconds(1)
            );
            return;
        }

        waiting.Remove(message);
        ClientHistory.RecordedCall call = World.History.Cancel(Number, message.Partition, message.Value);
        ClientAnswer<Error> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Delayed.CancelAsync(message.Partition, message.Offset, CancellationToken.None),
            TimeSpan.FromSeconds(1)
        );
        if (answer is { IsKnown: true, Value.Code: ErrorCode.None })
        {
            call.Ok();
        }
        else if (answer is { IsKnown: true, Value.Code: ErrorCode.AlreadyDelivered })
        {
            call.Refused(answer.Value);
        }
        else
        {
            call.Unknown();
        }
    }

    private async Task<bool> IsEmptyAsync(TopicImage topic)
    {
        ClientAnswer<Result<WaitingMessages>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Delayed.ListAsync(topic, 0, CancellationToken.None),
            TimeSpan.FromSeconds(2)
        );
        stuckOn =
            $"{topic.Id}: {(!answer.IsKnown ? "no answer" : answer.Value.IsOk ? $"{answer.Value.Value.Count} messages wait" : answer.Value.Error.ToString())}";
        return answer is { IsKnown: true, Value: { IsOk: true, Value.Count: 0 } }
            || topic.Partitions.All(partition => World.IsGone(new TopicPartition(topic.Id, partition.Index)));
    }
}
