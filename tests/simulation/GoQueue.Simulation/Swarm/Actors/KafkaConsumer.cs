using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;
using GoQueue.Testing;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>A static member of a Kafka group. It commits the offset after its last message, as librdkafka does.</summary>
internal sealed class KafkaConsumer(SwarmWorld world) : Consumer(world, "kafka", Ledger.Kafka)
{
    private readonly KafkaReads reads = new(Ledger.Kafka, version: 12);
    private readonly Dictionary<TopicPartition, Offset> positions = [];
    private bool hasCommitted;

    /// <summary>The session outlasts the run, so that the group has a member until its first commit.</summary>
    public static JoinRequest JoinOf(string topic) =>
        new(Ledger.Kafka, [topic], GroupType.Exclusive, TimeSpan.FromMinutes(5), "instance", "kafka")
        {
            Profile = new MemberProfile { IsAssignedByBroker = true, AllowsTakeover = true },
        };

    public override async Task RunAsync()
    {
        while (true)
        {
            await PauseAsync(IsWild ? SwarmPlan.Millis(Random) : 50);
            Membership joined = await RetryAsync(api => api.Groups.JoinAsync(JoinOf(World.Topic.Name), default));
            HeartbeatRequest? member = new(Group, joined.Member, joined.Epoch, joined.Assignment);
            positions.Clear();
            while (member is not null && (!IsWild || Random.Below(10) > 0))
            {
                member = await ReadAllAsync(member);
                await PauseAsync(300);
            }

            if (hasCommitted && IsWild)
            {
                await CallAsync(api => ResultOf(api.Groups.RemoveMemberAsync(Group, joined.Member, default)));
            }
        }
    }

    /// <summary>Returns the next heartbeat, or null after a failure.</summary>
    private async Task<HeartbeatRequest?> ReadAllAsync(HeartbeatRequest member)
    {
        double started = World.Now;
        if (!(await CallAsync(api => api.Groups.HeartbeatAsync(member, default))).TryGet(out HeartbeatResult? beat, out _))
        {
            return null;
        }

        HeartbeatRequest next = member with { Epoch = beat.Epoch, Owned = beat.Assignment };
        Dictionary<TopicPartition, Offset> before = new(positions);
        foreach (TopicPartition partition in beat.Assignment)
        {
            if (!await SeekAsync(partition) || !await ReadAsync(next, partition))
            {
                return null;
            }
        }

        if (beat.Assignment.Count == World.Topic.Partitions.Count && !positions.Except(before).Any())
        {
            World.KafkaIdleAt = started;
        }

        return next;
    }

    private async Task<bool> SeekAsync(TopicPartition partition)
    {
        if (
            !positions.ContainsKey(partition)
            && await CallAsync(api => api.Offsets.FetchAsync(Group, [partition], default))
                is { IsOk: true, Value: [{ IsPending: false } stored] }
        )
        {
            positions[partition] = Offset.Max(stored.Committed.Offset, Offset.Zero);
        }

        return positions.ContainsKey(partition);
    }

    private async Task<bool> ReadAsync(HeartbeatRequest member, TopicPartition partition)
    {
        Offset from = positions[partition];
        List<SeenRecord> records = [];
        Call poll = Ledger.Begin();
        Result<(List<Offset> Messages, Offset Next)> read = await CallAsync(
            api => reads.FetchAsync(api, partition, from, Process.Time, slices => records = Read(partition, slices)),
            World.Cluster.World.TrueLeader(partition)
        );
        if (read.Error.Code == ErrorCode.OffsetOutOfRange)
        {
            PartitionOffsets range = await RetryAsync(api => api.Routes.OffsetsAsync(partition, default));
            positions[partition] = range.LogStart;
            return true;
        }

        if (!read.IsOk)
        {
            return false;
        }

        poll.End = World.Now;
        SimulationFailure.Unless(
            records.Zip(records.Skip(1)).All(static pair => pair.First.Offset < pair.Second.Offset),
            "W3",
            $"a fetch is out of order"
        );
        positions[partition] = read.Value.Next;
        Message[] batch =
        [
            .. records.Where(one => one.Offset >= from.Value).Select(one => Deliver(one, poll, member.Member, 0, 0, Feature.Kafka)),
        ];
        return batch.Length == 0 || await CommitAsync(member, new StoredOffset(partition, read.Value.Messages[^1].Next), batch);
    }

    private async Task<bool> CommitAsync(HeartbeatRequest member, StoredOffset offset, Message[] batch)
    {
        OpenTransaction? transaction = Uses(Feature.Transaction, 3) ? await BeginAsync() : null;
        Call call = transaction?.Call ?? Ledger.Begin();
        foreach (Message message in batch)
        {
            message.Entries.Add(
                new Entry(Group, Step.Processed, transaction?.Call ?? new Call(World.Now) { End = World.Now })
                {
                    IsTransactional = transaction is not null,
                }
            );
            message.Entries.Add(new Entry(Group, Step.Acknowledged, call));
        }

        OffsetCommit commit = new(Group, member.Member, member.Epoch, [offset]) { Transaction = transaction?.Reference.Producer };
        bool isOk = (await CallAsync(api => ResultOf(api.Offsets.CommitAsync(commit, default)))).IsOk;
        Confirm(call, isOk && transaction is null);
        if (transaction is not null)
        {
            await PauseAsync(SwarmPlan.Millis(Random) / 2);
            await EndAsync(transaction, isOk && Random.Below(4) > 0);
        }

        hasCommitted |= call.IsConfirmed;
        return call.IsConfirmed;
    }
}
