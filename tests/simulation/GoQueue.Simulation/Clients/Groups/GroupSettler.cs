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
                if (
                    left.Count == 0
                    && await IsDoneAsync(topic)
                    && await DeadLetterReader.ReadAsync(World, this, topic.Name, AnyHost, why => stuckOn = why) is { } dead
                )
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
}
