using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.History.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// A member of the exclusive group that does as the .NET client does: joins, sends heartbeats, works on what it polls, commits what is done
/// and only then gives partitions back. And it fails as processes do: it vanishes, is paused for longer than its session, and comes back,
/// some under the name they had (O1 to O6).
/// </summary>
internal partial class MemberClient(ClientWorld world, int number, string name = "member") : SimulatedClient(world, number, name)
{
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>It ends no membership before its time, and does not come to an end before the work does.</summary>
    protected virtual bool IsSteady => false;

    protected virtual bool IsAtEnd => World.IsStopping;

    /// <summary>What it wants to read now.</summary>
    protected virtual IEnumerable<TopicImage> Wanted => World.Topics.Where(_ => Random.Below(4) > 0);

    protected override async Task WorkAsync()
    {
        string? instance = !IsSteady && Random.Below(3) == 0 ? $"instance-{Number}" : null;
        while (!IsAtEnd)
        {
            if (await JoinAsync(instance) is { } member)
            {
                Task beating = BeatAsync(member);
                await ReadAsync(member);
                await LeaveAsync(member);
                await beating;
            }

            await PauseAsync(Random.Coin() ? 50 : 1500); // a static member may come too late
        }
    }

    private async Task<MemberView?> JoinAsync(string? instance)
    {
        TopicImage[] topics = [.. Wanted];
        if (topics.Length == 0)
        {
            return null;
        }

        JoinRequest request = new(
            ClientHistory.ExclusiveGroup,
            [.. topics.Select(topic => topic.Name)],
            GroupType.Exclusive,
            SessionTimeout,
            instance,
            Process.Name
        );
        ClientHistory.RecordedCall call = World.History.Subscribe(Number, topics);
        ClientAnswer<Result<Membership>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.JoinAsync(request, CancellationToken.None),
            TimeSpan.FromMilliseconds(500 + Random.Below(3000))
        );
        World.Operations++;
        if (answer is not { IsKnown: true, Value.IsOk: true })
        {
            call.Unknown();
            return null;
        }

        Membership joined = answer.Value.Value;
        call.Ok(asked => (SubscribeValue)asked with { Member = joined.Member });
        MemberView member = new(joined.Member) { HeardAt = Process.Time.Monotonic };
        World.Members.Joined(member);
        Adopt(member, joined.Epoch, joined.Assignment);
        return member;
    }

    /// <summary>Gives signs of life, and gives back what it is to give back and has not in its hands.</summary>
    private async Task BeatAsync(MemberView member)
    {
        while (!member.IsOver)
        {
            member.Revoked.RemoveWhere(revoked => !member.InWork.Contains(revoked) && member.Held.Remove(revoked));
            TimeSpan wait = member.Revoked.Count == 0 && Random.Coin() ? TimeSpan.FromMilliseconds(Random.Below(200)) : TimeSpan.Zero;
            HeartbeatRequest request = new(ClientHistory.ExclusiveGroup, member.Id, member.Epoch, [.. member.Held.Keys]) { MaxWait = wait };
            ClientAnswer<Result<HeartbeatResult>> answer = await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => node.Groups.HeartbeatAsync(request, CancellationToken.None),
                wait + TimeSpan.FromMilliseconds(200 + Random.Below(500))
            );
            World.Operations++;
            if (member.IsOver)
            {
                return;
            }

            if (answer.IsKnown && answer.Value.TryGet(out HeartbeatResult? beat, out Error refused))
            {
                member.HeardAt = Process.Time.Monotonic;
                Adopt(member, beat.Epoch, beat.Assignment);
                member.Beats++;
            }
            else if (
                (answer.IsKnown && answer.Value.Error.Code is ErrorCode.UnknownMember or ErrorCode.FencedMember or ErrorCode.UnknownGroup)
                || Process.Time.Monotonic - member.HeardAt > SessionTimeout
            )
            {
                World.Members.Ended(member);
            }

            await PauseAsync(100);
        }
    }

    private void Adopt(MemberView member, int epoch, IReadOnlyList<TopicPartition> assignment)
    {
        member.Epoch = epoch;
        if (!member.Told.SequenceEqual(assignment))
        {
            World.History.Assigned(Number, member, member.Told = assignment);
        }

        foreach (TopicPartition partition in assignment)
        {
            member.Held.TryAdd(partition, null);
        }

        member.Revoked.Clear();
        member.Revoked.UnionWith(member.Held.Keys.Except(assignment));
    }

    /// <summary>Says so, or just falls silent.</summary>
    private async Task LeaveAsync(MemberView member)
    {
        bool wasOver = member.IsOver;
        World.Members.Ended(member);
        if (!wasOver && (IsSteady || Random.Coin()))
        {
            await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => node.Groups.LeaveAsync(ClientHistory.ExclusiveGroup, member.Id, CancellationToken.None),
                TimeSpan.FromMilliseconds(200 + Random.Below(1000))
            );
            World.Operations++;
        }
    }
}
