using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Commits offsets to the metadata log as a Kafka consumer does, and then hands the group over to a native member. Both a fetch of the
/// offset and the member's first poll must show the last acknowledged commit, or one whose outcome is unknown (O5).
/// </summary>
internal sealed class KafkaCommitter(ClientWorld world, int number) : QueueClient(world, number, "committer")
{
    private const string Topic = "committed";
    private const int Messages = 4;

    public override string ToString() => $"{Topic}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicImage created = await CreateAsync(
            new CreateTopic(Topic, 1, new TopicSettingsPatch { SegmentBytes = 1 << 20, ReplicationFactor = 3 })
        );
        World.History.CreatedQueue(created, [], hasOrderedKeys: false, null, hasDurableLeases: false);
        TopicPartition partition = new(created.Id, new PartitionIndex(0));
        List<Offset> stored = [];
        for (long counter = 0; stored.Count < Messages; counter++)
        {
            if (await PublishAsync(partition, counter) is { IsOk: true, Value: var offset })
            {
                stored.Add(offset);
            }

            await PauseAsync(100);
        }

        int round = 0;
        do
        {
            string group = $"committer-{round++}";
            HashSet<Offset> possible = await CommitAsync(group, partition, stored);
            Offset first = await TakeOverAsync(group);
            World.Unless(
                possible.Contains(first),
                "O5",
                $"a native member of {group} starts at {first}, not at {string.Join(" or ", possible)}"
            );
            await PauseAsync(2000);
        } while (!World.IsStopping);
    }

    private static async ValueTask<Result<bool>> SendAsync(BrokerApi api, OffsetCommit commit)
    {
        Error error = await api.Offsets.CommitAsync(commit, CancellationToken.None);
        return error.Code == ErrorCode.None ? true : error;
    }

    /// <summary>Returns the offsets that the group may have now or later.</summary>
    private async Task<HashSet<Offset>> CommitAsync(string group, TopicPartition partition, List<Offset> stored)
    {
        HashSet<Offset> delayed = []; // commits that may still be applied
        HashSet<Offset> possible = [];
        foreach (Offset offset in stored.Skip(1))
        {
            OffsetCommit commit = new(group, string.Empty, -1, [new StoredOffset(partition, offset)]);
            if (World.Network.RepeatedPerMillion > 0)
            {
                delayed.Add(offset);
            }

            while (!(await CallAsync(api => SendAsync(api, commit))).IsOk)
            {
                delayed.Add(offset);
                await PauseAsync(100);
            }

            possible = [offset, .. delayed];
            IReadOnlyList<FetchedOffset> fetched = await RetryAsync(api =>
                api.Offsets.FetchAsync(group, [partition], CancellationToken.None)
            );
            World.Unless(
                fetched is [var one] && possible.Contains(one.Committed.Offset),
                "O5",
                $"{group} has committed {offset}, but its offsets are {string.Join(", ", fetched)}"
            );
        }

        return possible;
    }

    /// <summary>Returns the first offset that a native member receives. The member commits nothing.</summary>
    private async Task<Offset> TakeOverAsync(string group)
    {
        JoinRequest join = new(group, [Topic], GroupType.Exclusive, TimeSpan.FromSeconds(1), null, Process.Name);
        return await RetryAsync<Offset>(async api =>
        {
            Result<Membership> joined = await api.Groups.JoinAsync(join, CancellationToken.None);
            if (!joined.TryGet(out Membership? member, out Error error))
            {
                return error;
            }

            PollRequest request = new(group, null, 1, 1 << 20, TimeSpan.FromMilliseconds(300), null)
            {
                Member = new MemberIdentity(member.Member, member.Epoch),
                Received = ReceivedDeliveries.Nothing,
            };
            Result<PollResult> polled = await api.Groups.PollAsync(request, CancellationToken.None);
            using PollResult? result = polled.IsOk ? polled.Value : null;
            await api.Groups.LeaveAsync(group, member.Member, CancellationToken.None);
            return result is not null && LeasedMessage.Read(result, group) is [var first, ..]
                ? first.Offset
                : new Error(ErrorCode.Timeout, $"the member has received nothing: {polled.Error}");
        });
    }
}
