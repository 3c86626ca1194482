using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>
/// The rebalance state machine of a group with client-side assignment (docs/adr/0055). All members send offers, the oldest member computes
/// the assignment, and each member receives its part. The state is in memory, so a new coordinator starts a new round. Has no clock and is
/// not thread-safe.
/// </summary>
/// <remarks>
/// <code>
/// phase       transition
/// Gathering   all members have offered, and a new epoch (the generation) is committed -> Assigning
/// Assigning   the leader has assigned, and the partition owners are committed -> Stable
/// any         a member joins, leaves or sends a new offer -> Gathering
/// </code>
/// </remarks>
internal sealed class AssignmentRound(GroupId group)
{
    private static readonly AssignmentRoundResponse Waiting = new(RoundOutcome.Waiting);
    private static readonly AssignmentRoundResponse Outdated = new(RoundOutcome.Outdated);

    /// <summary>Each member's latest offer, from this round or an earlier one.</summary>
    private readonly SortedDictionary<int, RoundStep.Offer> offers = [];

    /// <summary>The members that have sent an offer in this round.</summary>
    private readonly HashSet<int> gathered = [];
    private readonly List<TaskCompletionSource> listeners = [];
    private int[] members = [];
    private Phase phase;
    private TimeSpan since; // time of the round's first offer, then of the start of Assigning
    private int generation;
    private string protocol = string.Empty;
    private Dictionary<int, RoundPart>? shares;

    private enum Phase
    {
        Gathering,
        Assigning,
        Stable,
    }

    /// <summary>A counter that is incremented to invalidate earlier proposals.</summary>
    public int Number { get; private set; }

    /// <summary>Whether the round needs a metadata commit to proceed.</summary>
    public bool IsDue => phase == Phase.Gathering ? gathered.Count == members.Length : phase == Phase.Assigning && shares is not null;

    private int Leader => members[0];

    /// <param name="now">The current members, oldest first. Must not be empty.</param>
    public void Follow(IReadOnlyList<MemberImage> now)
    {
        int[] numbers = [.. now.Select(static member => member.Id.Number)];
        if (!numbers.SequenceEqual(members))
        {
            foreach (int gone in members.Except(numbers))
            {
                offers.Remove(gone);
                gathered.Remove(gone);
            }

            members = numbers;
            Restart();
        }
    }

    /// <summary>Handles a member's rebalance step. Errors: GroupTypeMismatch, MessageTooLarge; the member must then leave.</summary>
    public Result<AssignmentRoundResponse> Take(int member, RoundStep step, TimeSpan time) =>
        step switch
        {
            RoundStep.Offer offer => Take(member, offer, time),
            RoundStep.Sync sync when IsCurrent(sync.Generation) => Take(member, sync),
            RoundStep.Check check when IsCurrent(check.Generation) => new AssignmentRoundResponse(RoundOutcome.Done),
            _ => Outdated,
        };

    /// <summary>Completes the source when the phase changes.</summary>
    public void Listen(TaskCompletionSource changed)
    {
        listeners.RemoveAll(static listener => listener.Task.IsCompleted);
        listeners.Add(changed);
    }

    /// <summary>Returns the owner of each partition; empty until the leader has assigned.</summary>
    public Dictionary<TopicPartition, int> Owners()
    {
        Dictionary<TopicPartition, int> owners = [];
        foreach (int member in members)
        {
            foreach (TopicPartition partition in shares?.GetValueOrDefault(member)?.Partitions ?? [])
            {
                owners[partition] = member;
            }
        }

        return owners;
    }

    /// <summary>Advances the phase after the proposal for the given round number is committed.</summary>
    public void Decided(int number, int epoch, TimeSpan time)
    {
        if (number != Number)
        {
            return;
        }

        if (phase == Phase.Gathering)
        {
            (generation, protocol, since) = (epoch, Vote(), time);
        }

        Enter(phase + 1);
    }

    /// <summary>Returns the members that have exceeded the rebalance timeout.</summary>
    public IEnumerable<int> Late(TimeSpan time) =>
        IsDue || gathered.Count == 0 || phase == Phase.Stable || time - since < offers.Values.Max(static offer => offer.RebalanceTimeout)
            ? []
        : phase == Phase.Gathering ? members.Except(gathered)
        : [Leader];

    /// <summary>Restarts the timeout after a process stall, during which no requests could be received.</summary>
    public void Renew(TimeSpan time) => since = time;

    private Result<AssignmentRoundResponse> Take(int member, RoundStep.Offer offer, TimeSpan time)
    {
        if (gathered.Contains(member) && offers[member].Ticket == offer.Ticket)
        {
            return phase == Phase.Gathering
                ? Waiting
                : new AssignmentRoundResponse(RoundOutcome.Done)
                {
                    Generation = generation,
                    Protocol = protocol,
                    Leader = IdOf(Leader),
                    Parts =
                        member == Leader
                            ?
                            [
                                .. offers.Select(one => new RoundPart(
                                    IdOf(one.Key),
                                    one.Value.Protocols.First(part => part.Name == protocol).Data
                                )),
                            ]
                            : [],
                };
        }

        RoundStep.Offer[] all = [.. offers.Where(one => one.Key != member).Select(static one => one.Value), offer];
        if (all[0].Family != offer.Family || Common(all).Count == 0)
        {
            return new Error(
                ErrorCode.GroupTypeMismatch,
                $"member {IdOf(member)} supports no protocol that all other members support; the protocol type of the group is "
                    + $"'{all[0].Family}'"
            );
        }

        if (
            all.Length > RoundStep.MaxParts
            || all.Sum(static one => one.Protocols.Sum(static part => (long)part.Bytes)) > RoundStep.MaxBytes
        )
        {
            return new Error(
                ErrorCode.MessageTooLarge,
                $"a group with client-side assignment is limited to {RoundStep.MaxParts} members and {RoundStep.MaxBytes} bytes of "
                    + "protocol metadata in total"
            );
        }

        Restart();
        since = gathered.Count == 0 ? time : since;
        offers[member] = offer;
        gathered.Add(member);
        return Waiting;
    }

    private AssignmentRoundResponse Take(int member, RoundStep.Sync sync)
    {
        if (member == Leader && shares is null)
        {
            shares = [];
            foreach (RoundPart share in sync.Shares)
            {
                if (MemberId.TryParse(group, share.Name, out MemberId id))
                {
                    shares[id.Number] = share;
                }
            }
        }

        return phase != Phase.Stable
            ? Waiting
            : new AssignmentRoundResponse(RoundOutcome.Done) { Parts = shares!.TryGetValue(member, out RoundPart? own) ? [own] : [] };
    }

    private bool IsCurrent(int named) => phase != Phase.Gathering && named == generation;

    /// <summary>Restarts the round. Offers are kept if the round is still gathering.</summary>
    private void Restart()
    {
        Number++;
        if (phase != Phase.Gathering)
        {
            gathered.Clear();
            shares = null;
            Enter(Phase.Gathering);
        }
    }

    private void Enter(Phase next)
    {
        phase = next;
        listeners.ForEach(static listener => listener.TrySetResult());
        listeners.Clear();
    }

    /// <summary>
    /// Selects the protocol. Each member votes for its first protocol that all members support; the older member wins a tie.
    /// </summary>
    private string Vote()
    {
        HashSet<string> common = Common([.. offers.Values]);
        return offers
            .Values.CountBy(offer => offer.Protocols.First(part => common.Contains(part.Name)).Name)
            .MaxBy(static votes => votes.Value)
            .Key;
    }

    private static HashSet<string> Common(RoundStep.Offer[] all)
    {
        HashSet<string> common = [.. all[0].Protocols.Select(static part => part.Name)];
        Array.ForEach(all, offer => common.IntersectWith(offer.Protocols.Select(static part => part.Name)));
        return common;
    }

    private string IdOf(int member) => new MemberId(group, member).ToString();
}
