using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Assigning;

namespace GoQueue.Broker.Groups;

/// <summary>
/// One group at its coordinator: who was heard of when, who waits to join, what was given back. Collects while a proposal is under way; the next one carries it all.
/// Knows no clock and no tasks; one caller at a time.
/// </summary>
/// <remarks>
/// <code>
/// a member's session   leaves by
/// Alive                a time-out, or no answer to a revocation -> out with the next proposal; Leave of a static member -> Away
/// Away                 a join with its instance id -> its successor has its partitions; the time-out -> out
/// </code>
/// </remarks>
internal sealed class CoordinatedGroup(GroupImage image, GroupOptions options, BrokerMetrics metrics)
{
    /// <summary>Of a proposal: with the longest names it stays below the bound of the metadata log.</summary>
    private const int MaxJoinBytes = 1 << 20;

    /// <summary>A static member that was silent for so many heartbeats has made room for its successor.</summary>
    private const double SilentBeats = 1.5;

    /// <summary>Times <see cref="GroupOptions.QuietBeforeJoin"/> that a join waits at most, however many others come.</summary>
    private const int LongestGathering = 5;

    private readonly Dictionary<int, Session> sessions = [];
    private readonly SortedDictionary<int, string> leaving = [];
    private readonly HashSet<TopicPartition> released = [];

    /// <summary>Everybody who is not answered yet, also those whom a proposal is about.</summary>
    private readonly Dictionary<JoinId, WaitingJoin> unanswered = [];

    /// <summary>Those who wait for the next proposal.</summary>
    private List<WaitingJoin> joins = [];
    private TimeSpan? rebalancingSince;

    /// <summary>While its members assign.</summary>
    private AssignmentRound? round;

    /// <summary>The newest state seen.</summary>
    public GroupImage Image { get; private set; } = image;

    /// <summary>Something happened that may need a proposal.</summary>
    public bool IsDue { get; set; } = true;

    /// <summary>Nothing is proposed before this time, because more members may come.</summary>
    public TimeSpan GathersUntil => joins.Count == 0 ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Min((joins[^1].Arrived + options.QuietBeforeJoin).Ticks, (joins[0].Arrived + (LongestGathering * options.QuietBeforeJoin)).Ticks));

    /// <summary>Nobody is in it or wants to be.</summary>
    public bool IsIdle => Image.Members.Count == 0 && joins.Count == 0;

    public void Follow(GroupImage now, TimeSpan time)
    {
        if (ReferenceEquals(now, Image) && sessions.Count == now.Members.Count)
        {
            return;
        }

        Image = now;
        IsDue = true;
        foreach (MemberImage member in now.Members)
        {
            int number = member.Id.Number;
            if (!sessions.TryGetValue(number, out Session? session))
            {
                sessions.Add(number, session = new Session { Heard = time });
            }

            IReadOnlyList<TopicPartition> revoked = now.PartitionsOf(number).Revoked;
            int oldest = revoked.Count == 0 ? 0 : revoked.Min(partition => now.OwnerOf(partition).RevokedAt);
            if (oldest != session.RevokedAt)
            {
                (session.RevokedAt, session.RevokedSince) = (oldest, time);
            }
        }

        foreach (int gone in sessions.Keys.Where(number => !now.TryGetMember(number, out _)).ToList())
        {
            sessions.Remove(gone);
            leaving.Remove(gone);
        }

        round = now.IsAssignedByMembers ? round ?? new AssignmentRound(now.Id) : null;
        round?.Follow(now.Members);
        released.RemoveWhere(partition => !now.OwnerOf(partition).IsRevoked);
        if (!now.IsRebalancing && rebalancingSince is { } began)
        {
            metrics.Rebalanced(time - began);
        }

        rebalancingSince = now.IsRebalancing ? rebalancingSince ?? time : null;
    }

    /// <summary>The answer to a join, which may be a repeat because the first answer was lost: then it is that one.</summary>
    public Task<Result<GroupAnswer>> Join(WaitingJoin join)
    {
        if (unanswered.TryGetValue(join.Member.JoinId, out WaitingJoin? first))
        {
            first.Cancelled = join.Cancelled;
            return first.Answer;
        }

        unanswered.Add(join.Member.JoinId, join);
        joins.Add(join);
        IsDue = true;
        return join.Answer;
    }

    /// <summary>A heartbeat. Codes: UnknownMember, FencedMember.</summary>
    public Error Hear(GroupCall.Heartbeat beat, TimeSpan time)
    {
        if (!Image.FindMember(new MemberId(Image.Id, beat.Member).ToString()).TryGet(out _, out Error gone))
        {
            return gone;
        }

        if (leaving.TryGetValue(beat.Member, out string? reason))
        {
            return new Error(ErrorCode.FencedMember, $"member {new MemberId(Image.Id, beat.Member)} {reason}; join again"); // its partitions may be another's at any moment
        }

        if (beat.Epoch > Image.Epoch)
        {
            return new Error(ErrorCode.FencedMember,
                $"member {new MemberId(Image.Id, beat.Member)} sent epoch {beat.Epoch}, but group {Image.Name} is at epoch "
                + $"{Image.Epoch}; join again");
        }

        Session session = sessions[beat.Member];
        session.Heard = time;
        session.HasLeft = false;
        foreach (TopicPartition partition in beat.Released)
        {
            // Only who was told to give it back can have done so: an older heartbeat that arrives late did not name it either.
            PartitionOwner owner = Image.OwnerOf(partition);
            IsDue |= owner.Member == beat.Member && owner.IsRevoked && owner.RevokedAt <= beat.Epoch && released.Add(partition);
        }

        return default;
    }

    /// <summary>A step of a round, which is a heartbeat too. Codes: UnknownMember, FencedMember, GroupTypeMismatch, MessageTooLarge.</summary>
    /// <param name="changed">Completed when the member need not wait any more; null when it does not.</param>
    public Result<GroupAnswer> Step(GroupCall.Round call, TimeSpan time, TaskCompletionSource? changed)
    {
        if (Hear(new GroupCall.Heartbeat(call.Group, call.MetadataVersion, call.Member, 0, []), time) is { Code: not ErrorCode.None } gone)
        {
            return gone;
        }

        if (round is null)
        {
            return AssignedOtherwise();
        }

        if (!round.Take(call.Member, call.Step, time).TryGet(out RoundNews? news, out Error refused))
        {
            IsDue |= leaving.TryAdd(call.Member, "has no protocol in common with the other members");
            return refused;
        }

        if (news.Outcome == RoundOutcome.Waiting && changed is not null)
        {
            round.Listen(changed);
        }

        IsDue |= round.IsDue;
        return new GroupAnswer(call.Member, Image.Version) { News = news };
    }

    /// <summary>Codes: UnknownMember, FencedMember (it is out already).</summary>
    public Error Leave(int number)
    {
        if (!Image.FindMember(new MemberId(Image.Id, number).ToString()).TryGet(out MemberImage? member, out Error gone))
        {
            return gone;
        }

        if (member.InstanceId is not null)
        {
            sessions[number].HasLeft = true;
        }
        else
        {
            leaving[number] = "left";
            IsDue = true;
        }

        return default;
    }

    /// <summary>After a pause of this process: nobody could be heard.</summary>
    public void RenewSessions(TimeSpan time)
    {
        foreach (Session session in sessions.Values)
        {
            session.Heard = time;
            session.RevokedSince = time;
        }

        round?.Renew(time);
    }

    /// <summary>Notes whose time is over, and answers who waited to join for too long.</summary>
    public void Expire(TimeSpan time)
    {
        foreach (MemberImage member in Image.Members)
        {
            Session session = sessions[member.Id.Number];
            string? reason = time - session.Heard >= member.SessionTimeout ? $"sent no heartbeat for {member.SessionTimeout.TotalSeconds:0.#} s"
                : session.RevokedAt != 0 && time - session.RevokedSince >= options.RebalanceTimeout ? $"did not release its revoked partitions within {options.RebalanceTimeout.TotalSeconds:0.#} s"
                : null;
            if (reason is not null && leaving.TryAdd(member.Id.Number, reason))
            {
                IsDue = true;
            }
        }

        foreach (int late in round?.Late(time) ?? [])
        {
            IsDue |= leaving.TryAdd(late, "did not take part in a rebalance in time");
        }

        joins.RemoveAll(join =>
        {
            Error refusal = RefusalOf(join, time);
            if (refusal.Code != ErrorCode.None)
            {
                Answer(join, refusal);
            }

            return refusal.Code != ErrorCode.None;
        });
        IsDue |= joins.Count > 0;
    }

    /// <summary>Takes what is to be decided next. Who wants to join belongs to the proposal until <see cref="Decided"/> or <see cref="Failed"/>.</summary>
    public GroupProposal Take(TimeSpan time)
    {
        IsDue = false;
        Dictionary<int, string> left = leaving.Where(each => Image.TryGetMember(each.Key, out _)).ToDictionary();
        Dictionary<int, int> successors = [];
        HashSet<string> instances = [];
        List<WaitingJoin> taken = [];
        List<WaitingJoin> staying = [];
        List<MemberImage> joined = [];
        int bytes = 0;
        MemberImage? oldest = Image.Members.FirstOrDefault(member => !left.ContainsKey(member.Id.Number));
        foreach (WaitingJoin join in joins)
        {
            if ((oldest ??= join.Member).IsAssignedByMembers != join.Member.IsAssignedByMembers)
            {
                Answer(join, AssignedOtherwise());
                continue;
            }

            bool isSame = Image.TryGetMember(join.Member.JoinId, out MemberImage? same);
            if (isSame && !left.ContainsKey(same!.Id.Number) && same.Topics.SequenceEqual(join.Member.Topics))
            {
                (sessions[same.Id.Number].Heard, sessions[same.Id.Number].HasLeft) = (time, false);
                Answer(join, new GroupAnswer(same.Id.Number, Image.Version));
                continue;
            }

            bytes += 64 + join.Member.ClientHost.Length + (join.Member.InstanceId?.Length ?? 0) + join.Member.Topics.Sum(topic => topic.Length);
            bool isFull = taken.Count > 0 && (bytes > MaxJoinBytes || taken.Count == RebalanceGroupCommand.MaxItems);
            MemberImage? before = join.Member.InstanceId is { } instance && Image.TryGetInstance(instance, out MemberImage? former) ? former : null;
            bool isTaken = before is not null && before != same && !left.ContainsKey(before.Id.Number) && !IsGone(before, time);
            if (isFull || isTaken || (join.Member.InstanceId is { } own && !instances.Add(own)))
            {
                IsDue |= isFull; // the rest goes with the next
                staying.Add(join);
                continue;
            }

            if (isSame)
            {
                left.TryAdd(same!.Id.Number, "rejoined with different topics"); // a member reads the same all its life
            }

            MemberImage member = join.Member with { Id = new MemberId(Image.Id, Image.NextMember + joined.Count) };
            if (before is not null)
            {
                left[before.Id.Number] = "was replaced";
                successors[before.Id.Number] = member.Id.Number;
            }

            taken.Add(join);
            joined.Add(member);
        }

        joins = staying;
        MembershipChange change = new() { Left = left, Joined = joined, Successors = successors, Released = new HashSet<TopicPartition>(released) };
        return round is { IsDue: true } && left.Count + joined.Count == 0 && !Image.IsPaused // its positions may be moving
            ? new GroupProposal(Image, change with { Owners = round.Owners() }, taken) { Round = (round, round.Number) }
            : new GroupProposal(Image, change, taken);
    }

    public void Decided(GroupProposal proposal, GroupImage after, TimeSpan time)
    {
        if (after.Version > Image.Version)
        {
            Follow(after, time);
        }

        if (proposal.Round is var (proposed, proposedAs))
        {
            proposed.Decided(proposedAs, after.Epoch, time);
        }

        for (int i = 0; i < proposal.Joins.Count; i++)
        {
            int number = proposal.Change.Joined[i].Id.Number;
            Answer(proposal.Joins[i], new GroupAnswer(number, after.Version));
            if (proposal.Joins[i].Cancelled.IsCancellationRequested && Image.TryGetMember(number, out _))
            {
                leaving[number] = "left before it had joined";
                IsDue = true;
            }
        }
    }

    /// <summary>
    /// Nothing was decided, or nobody knows. The next proposal names the same version, so one of both holds at most; if it is this one, who joined is found by the id.
    /// </summary>
    public void Failed(GroupProposal proposal)
    {
        joins.InsertRange(0, proposal.Joins);
        IsDue = true;
    }

    /// <summary>This node does not coordinate the group any more.</summary>
    public void Close(Error reason)
    {
        joins.ForEach(join => Answer(join, reason));
        joins.Clear();
    }

    private void Answer(WaitingJoin join, Result<GroupAnswer> answer)
    {
        unanswered.Remove(join.Member.JoinId);
        join.Complete(answer);
    }

    private Error AssignedOtherwise() => new(ErrorCode.GroupTypeMismatch,
        $"in group {Image.Name} {(Image.IsAssignedByMembers ? "the members assign partitions" : "the broker assigns partitions")}; "
        + "stop its members first, or use another group name");

    /// <summary>Whether a member with an instance id has made room for its successor.</summary>
    private bool IsGone(MemberImage member, TimeSpan time) =>
        sessions.TryGetValue(member.Id.Number, out Session? session)
        && (session.HasLeft || leaving.ContainsKey(member.Id.Number) || time - session.Heard >= options.HeartbeatInterval * SilentBeats);

    /// <summary>Why a join has to give up now; none while it may go on.</summary>
    private Error RefusalOf(WaitingJoin join, TimeSpan time)
    {
        MemberImage? rival = join.Member.InstanceId is { } instance && Image.TryGetInstance(instance, out MemberImage? other) && other.JoinId != join.Member.JoinId ? other : null;
        return join.Cancelled.IsCancellationRequested || time - join.Arrived >= options.CoordinatorWait
                ? new Error(ErrorCode.MetadataUnavailable,
                    $"the request to join group {Image.Name} timed out after {options.CoordinatorWait.TotalSeconds:0.#} s and had no "
                    + "effect")
            : rival is not null && sessions.TryGetValue(rival.Id.Number, out Session? session) && session.Heard > join.Arrived && !session.HasLeft
                ? new Error(ErrorCode.DuplicateInstance,
                    $"active member {rival.Id} of group {Image.Name} at {rival.ClientHost} already uses the instance id "
                    + $"{rival.InstanceId}; stop that member or use another id")
            : default;
    }
}
