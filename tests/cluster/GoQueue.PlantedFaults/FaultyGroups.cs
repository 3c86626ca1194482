using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.PlantedFaults;

/// <summary>Groups that deliver, settle, commit and assign wrongly now and then, as their source says.</summary>
internal sealed class FaultyGroups(IGroupRequests groups, FaultSource source) : IGroupRequests
{
    private static readonly TimeSpan Held = TimeSpan.FromHours(12);

    private LeasedBefore? leased;

    public ValueTask<Result<IReadOnlyList<CommittedPosition>>> PositionsAsync(
        string group,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) => groups.PositionsAsync(group, partitions, cancellationToken);

    public async ValueTask<Result<PollResult>> PollAsync(PollRequest request, CancellationToken cancellationToken)
    {
        if (
            source.Fault == PlantedFault.LeaseTwice
            && request.Member is null
            && source.Shows()
            && Interlocked.Exchange(ref leased, null) is { } before
        )
        {
            if (before.Group == request.Group)
            {
                return before.Result;
            }

            before.Result.Dispose();
        }

        Result<PollResult> polled = await groups.PollAsync(request, cancellationToken);
        if (!polled.TryGet(out PollResult? result, out _) || result.Partitions.Count == 0)
        {
            return polled;
        }

        switch (source.Fault)
        {
            case PlantedFault.SettleUnseen when source.Shows():
                Receipt?[] all =
                [
                    .. result.Partitions.SelectMany(polled =>
                        polled.Leases.Select(lease => (Receipt?)new Receipt(polled.Partition, lease.First, lease.Count, lease.Delivery))
                    ),
                ];
                await groups.SettleAsync(new SettleRequest(request.Group, Settlement.Acknowledge, all), CancellationToken.None);
                result.Dispose();
                return new PollResult([]) { Received = result.Received };
            case PlantedFault.LeaseTwice when request.Member is null && source.Shows():
                Interlocked
                    .Exchange(
                        ref leased,
                        new LeasedBefore(request.Group, With(result, static lease => lease with { Delivery = ~lease.Delivery }))
                    )
                    ?.Result.Dispose();
                return polled;
            case PlantedFault.ForgetAttempts:
                using (result)
                {
                    return With(result, static lease => lease with { Attempt = 1 });
                }

            case PlantedFault.PassOverFirst when request.Member is null && source.Shows():
                using (result)
                {
                    return WithoutFirst(With(result, static lease => lease));
                }

            case PlantedFault.MixPriorities when source.Shows():
                using (result)
                {
                    return PriorityForgery.Mix(result);
                }

            case PlantedFault.StarveBackground when request.Member is null:
                using (result)
                {
                    PollResult shown = PriorityForgery.WithoutBackground(result, out Receipt?[] hidden);
                    if (hidden.Length > 0)
                    {
                        await groups.SettleAsync(
                            new SettleRequest(request.Group, Settlement.Extend, hidden) { Delay = Held },
                            CancellationToken.None
                        );
                    }

                    return shown;
                }

            case PlantedFault.CommitCurrentPoll when request.Member is { } member:
                CommittedPosition[] behind =
                [
                    .. result.Partitions.Select(static polled => new CommittedPosition(
                        polled.Partition,
                        polled.Leases.Max(static lease => lease.First + lease.Count)
                    )),
                ];
                await groups.CommitAsync(new CommitRequest(request.Group, member, behind), CancellationToken.None);
                return polled;
            case PlantedFault.HidePartition when request.Member is not null:
                using (result)
                {
                    return With(result, static lease => lease, IsShown);
                }

            default:
                return polled;
        }
    }

    public async ValueTask<Result<IReadOnlyList<SettleOutcome>>> SettleAsync(SettleRequest request, CancellationToken cancellationToken)
    {
        bool isHeld = source.Fault == PlantedFault.HoldReturned && request.Settlement == Settlement.Return;
        SettleRequest asked =
            isHeld ? request with { Settlement = Settlement.Extend, Delay = Held }
            : source.Fault == PlantedFault.SettleAtOnce ? request with { Transaction = null }
            : request;
        Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(asked, cancellationToken);
        return source.Fault == PlantedFault.AcceptOldReceipt && settled.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out _)
            ? outcomes.Select(outcome => outcome.Error.Code == ErrorCode.LeaseExpired && source.Shows() ? default : outcome).ToArray()
            : settled;
    }

    public async ValueTask<Result<Membership>> JoinAsync(JoinRequest request, CancellationToken cancellationToken)
    {
        Result<Membership> joined = await groups.JoinAsync(request, cancellationToken);
        return source.Fault == PlantedFault.HidePartition && joined.TryGet(out Membership? membership, out _)
            ? membership with
            {
                Assignment = Shown(membership.Assignment),
            }
            : joined;
    }

    public async ValueTask<Result<HeartbeatResult>> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken)
    {
        Result<HeartbeatResult> heard = await groups.HeartbeatAsync(request, cancellationToken);
        return source.Fault == PlantedFault.HidePartition && heard.TryGet(out HeartbeatResult? beat, out _)
            ? beat with
            {
                Assignment = Shown(beat.Assignment),
            }
            : heard;
    }

    public async ValueTask<Error> CommitAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        if (source.Fault == PlantedFault.DropCommit && source.Shows())
        {
            return default;
        }

        Error committed = await groups.CommitAsync(request, cancellationToken);
        return source.Fault == PlantedFault.AcceptOldCommit && committed.Code == ErrorCode.FencedMember ? default : committed;
    }

    public async ValueTask<Result<GroupDescription>> DescribeAsync(string group, CancellationToken cancellationToken)
    {
        Result<GroupDescription> described = await groups.DescribeAsync(group, cancellationToken);
        return source.Fault == PlantedFault.HidePartition && described.TryGet(out GroupDescription? known, out _)
            ? known with
            {
                Members = [.. known.Members.Select(static member => member with { Assignment = Shown(member.Assignment) })],
            }
            : described;
    }

    public ValueTask<Error> LeaveAsync(string group, string member, CancellationToken cancellationToken) =>
        groups.LeaveAsync(group, member, cancellationToken);

    public ValueTask<Error> RemoveMemberAsync(string group, string member, CancellationToken cancellationToken) =>
        groups.RemoveMemberAsync(group, member, cancellationToken);

    public ValueTask<Result<IReadOnlyList<GroupSummary>>> ListAsync(CancellationToken cancellationToken) =>
        groups.ListAsync(cancellationToken);

    public ValueTask<Result<GroupDescription>> DescribeMembersAsync(string group, CancellationToken cancellationToken) =>
        groups.DescribeMembersAsync(group, cancellationToken);

    public ValueTask<Result<IReadOnlyList<LaneStatistics>>> DescribeLanesAsync(
        string? topic,
        string? group,
        CancellationToken cancellationToken
    ) => groups.DescribeLanesAsync(topic, group, cancellationToken);

    public ValueTask<Result<IReadOnlyList<GroupPartition>>> DescribeAsync(
        string group,
        string topic,
        CancellationToken cancellationToken
    ) => groups.DescribeAsync(group, topic, cancellationToken);

    public ValueTask<Result<long>> CountMessagesAsync(TopicPartition partition, Offset before, CancellationToken cancellationToken) =>
        groups.CountMessagesAsync(partition, before, cancellationToken);

    public ValueTask<Result<GroupMessages>> DescribeMessagesAsync(
        string group,
        TopicPartition partition,
        Offset from,
        Offset upTo,
        CancellationToken cancellationToken
    ) => groups.DescribeMessagesAsync(group, partition, from, upTo, cancellationToken);

    public ValueTask<Error> DeleteAsync(string group, CancellationToken cancellationToken) => groups.DeleteAsync(group, cancellationToken);

    public ValueTask<Error> DeleteIfAsync(string group, Predicate<GroupImage> isMeant, CancellationToken cancellationToken) =>
        groups.DeleteIfAsync(group, isMeant, cancellationToken);

    public ValueTask<Result<IReadOnlyList<PositionChange>>> ResetOffsetsAsync(
        ResetOffsetsRequest request,
        CancellationToken cancellationToken
    ) => groups.ResetOffsetsAsync(request, cancellationToken);

    public ValueTask<Result<AssignmentRoundResponse>> StepAsync(
        string group,
        string member,
        RoundStep roundStep,
        CancellationToken cancellationToken
    ) => groups.StepAsync(group, member, roundStep, cancellationToken);

    public ValueTask<Error> PauseAsync(string group, bool isPaused, CancellationToken cancellationToken) =>
        groups.PauseAsync(group, isPaused, cancellationToken);

    private static bool IsShown(TopicPartition partition) => partition.Partition.Value > 0;

    private static TopicPartition[] Shown(IReadOnlyList<TopicPartition> partitions) => [.. partitions.Where(IsShown)];

    /// <summary>The same messages under other leases, or only those of some partitions; has its own references on the buffers.</summary>
    private static PollResult With(PollResult result, Func<LeasedRange, LeasedRange> change, Func<TopicPartition, bool>? isKept = null) =>
        new([
            .. result
                .Partitions.Where(polled => isKept?.Invoke(polled.Partition) != false)
                .Select(polled =>
                    polled with
                    {
                        Slices = [.. polled.Slices.Select(static slice => slice with { Buffer = slice.Buffer.Retain() })],
                        Leases = [.. polled.Leases.Select(change)],
                    }
                ),
        ])
        {
            Received = result.Received,
        };

    private static PollResult WithoutFirst(PollResult result) =>
        new([
            .. result.Partitions.Select(static polled =>
                polled with
                {
                    Leases =
                    [
                        .. polled
                            .Leases.Select((lease, i) => i > 0 ? lease : lease with { First = lease.First.Next, Count = lease.Count - 1 })
                            .Where(static lease => lease.Count > 0),
                    ],
                }
            ),
        ])
        {
            Received = result.Received,
        };

    /// <summary>Messages that one consumer has, and the next one is to get, too.</summary>
    private sealed record LeasedBefore(string Group, PollResult Result);
}
