using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// After healing: the last member of the exclusive group. It must get every partition (O6), and does what is left there until the brokers
/// say that nothing is.
/// </summary>
internal sealed class MemberSettler(ClientWorld world, int number) : MemberClient(world, number, "settler")
{
    private string stuckOn = "joining";
    private bool isDone;

    protected override bool IsSteady => true;

    protected override bool IsAtEnd => isDone || !Wanted.Any();

    protected override IEnumerable<TopicImage> Wanted => World.Topics.Where(topic => World.NewestImage().TryGetTopic(topic.Id, out _));

    public override string ToString() => stuckOn;

    protected override async Task ReadAsync(MemberView member)
    {
        while (!member.IsOver && !isDone)
        {
            List<LeasedMessage> left = await PollAsync(member);
            await WorkOnAsync(member, left);
            if (left.Count == 0 && await AskPositionsAsync() is { } group)
            {
                World.History.Stands(group, Wanted);
                isDone = IsNothingLeft(member, group);
                // one may have failed
                await CommitAsync(
                    member,
                    [
                        .. member
                            .Held.Where(static held => held.Value is not null)
                            .Select(static held => new CommittedPosition(held.Key, held.Value!.Value)),
                    ]
                );
            }
        }
    }

    private bool IsNothingLeft(MemberView member, GroupDescription group)
    {
        TopicPartition[] all =
        [
            .. Wanted.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition.Index))),
        ];
        GroupPartition[] done = [.. group.Partitions.Where(static partition => partition is { Error.Code: ErrorCode.None, Lag: 0 })];
        stuckOn =
            $"{member} of {group.Members.Count} members holds {member.Held.Count} of {all.Length} partitions, {done.Length} are done: {string.Join("; ", group.Partitions.Where(partition => !done.Contains(partition)))}";
        if (all.Except(done.Select(static partition => partition.Partition)).Any())
        {
            return false;
        }

        foreach (GroupPartition partition in done)
        {
            World.Members.Finished(partition.Partition, partition.Committed);
        }

        return true;
    }
}
