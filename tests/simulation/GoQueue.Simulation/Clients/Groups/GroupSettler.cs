using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// After healing: does what is left of every topic until the brokers say that nothing is, and writes down what became a dead letter (Q1,
/// Q5). Whatever it asks for, through whichever nodes, it never has more messages than a consumer may.
/// </summary>
internal sealed class GroupSettler(ClientWorld world, int number) : GroupClient(world, number, "settler")
{
    /// <summary>Limit of a consumer, over all partitions: small, so that it is reached.</summary>
    public const int MaxInFlight = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private string stuckOn = "nothing";

    public override string ToString() => stuckOn;

    protected override async Task WorkAsync()
    {
        foreach (TopicId id in World.Topics.ConvertAll(topic => topic.Id))
        {
            while (World.NewestImage().TryGetTopic(id, out TopicImage? topic))
            {
                List<LeasedMessage> left = await PollAsync(topic);
                await SettleAsync(Settlement.Acknowledge, left);
                if (left.Count == 0 && await IsDoneAsync(topic) && await DeadLettersAsync(topic.Name) is { } dead)
                {
                    if (topic.Settings is { CleanupPolicy: CleanupPolicy.Delete, RetentionMillis: < 0 }) // else messages go unsettled
                    {
                        World.Group.CheckOvertaken(topic.Id, dead.ToHashSet());
                        World.History.Emptied(topic.Id, dead);
                    }

                    break;
                }

                await PauseAsync(left.Count == 0 ? 100 : 1);
            }
        }
    }

    /// <summary>Once or several times. Leases are lost when leaders change, and then the messages come again.</summary>
    private async Task<List<LeasedMessage>> PollAsync(TopicImage topic)
    {
        long version = World.NewestImage().Version;
        List<LeasedMessage> messages = [];
        do
        {
            messages.AddRange(await PollAsync(topic, Random.Coin() ? 1000 : MaxInFlight / 2, TimeSpan.Zero, TimeSpan.FromSeconds(5)));
            World.Unless(
                messages.Count <= MaxInFlight || World.NewestImage().Version != version,
                "Q4",
                $"{Process.Name} has {messages.Count} messages at once, and {MaxInFlight} is the limit"
            );
        } while (messages.Count > 0 && Random.Coin());
        return messages;
    }

    /// <summary>Every partition has been read, and nothing is left to do there.</summary>
    private async Task<bool> IsDoneAsync(TopicImage topic)
    {
        ClientAnswer<Result<GroupDescription>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.DescribeAsync(ClientHistory.SharedGroup, CancellationToken.None),
            Patience
        );
        World.Operations++;
        if (!answer.IsKnown || !answer.Value.TryGet(out GroupDescription? group, out Error refused))
        {
            stuckOn = $"asking how far the group is: {(answer.IsKnown ? answer.Value.Error : "no answer")}";
            return false;
        }

        GroupPartition[] done =
        [
            .. group.Partitions.Where(partition =>
                partition.Partition.Topic == topic.Id && partition is { Error.Code: ErrorCode.None, Lag: 0 }
            ),
        ];
        stuckOn =
            $"{topic.Id} ({topic.Settings.CleanupPolicy}, {topic.Settings.RetentionMillis} ms), where {done.Length} of {topic.Partitions.Count} partitions are done: {string.Join("; ", group.Partitions.Where(partition => partition.Partition.Topic == topic.Id))}";
        return done.Length == topic.Partitions.Count;
    }

    /// <summary>What the group has given up, as often as it is there; null when it cannot be read now.</summary>
    private async Task<List<long>?> DeadLettersAsync(string source)
    {
        List<long> letters = [];
        if (!World.NewestImage().TryGetTopic($"{source}.dlq", out TopicImage? topic))
        {
            return letters;
        }

        foreach (PartitionImage partition in topic.Partitions)
        {
            TopicPartition id = new(topic.Id, partition.Index);
            Offset position = Offset.Zero;
            while (true)
            {
                Offset from = position;
                ClientAnswer<FetchResult> answer = await World.Network.CallAsync(
                    Process,
                    World.TrueLeader(id) ?? AnyHost(),
                    node => node.Partitions.FetchAsync(new FetchRequest(id, from, 1 << 20, TimeSpan.Zero), CancellationToken.None),
                    Patience
                );
                if (answer is { IsKnown: true, Value: { Error.Code: ErrorCode.OffsetOutOfRange } expired } && expired.LogStartOffset > from)
                {
                    position = expired.LogStartOffset; // the topic inherits the retention of its source
                    continue;
                }

                if (answer is not { IsKnown: true, Value: { IsOk: true } result })
                {
                    stuckOn = $"reading the dead letters of {source} in {id}: {(answer.IsKnown ? answer.Value!.Error : "no answer")}";
                    return null;
                }

                using FetchResult owned = result;
                letters.AddRange(LeasedMessage.Values(result.Slices).Values);
                if (result.NextOffset == position)
                {
                    if (position < result.HighWatermark)
                    {
                        stuckOn = $"reading the dead letters of {source} in {id}: a transaction is open at {position}";
                        return null;
                    }

                    break;
                }

                position = result.NextOffset;
            }
        }

        return letters;
    }
}
