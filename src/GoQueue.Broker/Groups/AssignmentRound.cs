using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>
/// How the members of one group agree on who does what (docs/adr/0055): all offer, the oldest assigns, each gets its share. Lost with the coordinator; the next one begins another round. Knows no
/// clock; one caller at a time.
/// </summary>
/// <remarks>
/// <code>
/// phase       leaves by
/// Gathering   all have offered, and the log has raised the epoch, which is the generation -> Assigning
/// Assigning   the leader has assigned, and the log has the owners of the partitions -> Stable
/// any         a member comes, goes or offers anew -> Gathering
/// </code>
/// </remarks>
internal sealed class AssignmentRound(GroupId group)
{
    private static readonly RoundNews Waiting = new(RoundOutcome.Waiting);
    private static readonly RoundNews Outdated = new(RoundOutcome.Outdated);

    /// <summary>The last of each member, of this round or the ones before.</summary>
    private readonly SortedDictionary<int, RoundStep.Offer> offers = [];

    /// <summary>Who has offered in this round.</summary>
    private readonly HashSet<int> gathered = [];
    private readonly List<TaskCompletionSource> listeners = [];
    private int[] members = [];
    private Phase phase;
    private TimeSpan since; // the first offer of this round, then the begin of the leader's turn
    private int generation;
    private string protocol = string.Empty;
    private Dictionary<int, RoundPart>? shares;

    private enum Phase
    {
        Gathering,
        Assigning,
        Stable,
    }

    /// <summary>Rises whenever what was proposed before does not count any more.</summary>
    public int Number { get; private set; }

    /// <summary>The log has to decide something before it goes on.</summary>
    public bool IsDue => phase == Phase.Gathering ? gathered.Count == members.Length : phase == Phase.Assigning && shares is not null;

    private int Leader => members[0];

    /// <param name="now">At least one, the oldest first.</param>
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

    /// <summary>Codes: GroupTypeMismatch, MessageTooLarge; such a member has to leave.</summary>
    public Result<RoundNews> Take(int member, RoundStep step, TimeSpan time) => step switch
    {
        RoundStep.Offer offer => Take(member, offer, time),
        RoundStep.Sync sync when IsCurrent(sync.Generation) => Take(member, sync),
        RoundStep.Check check when IsCurrent(check.Generation) => new RoundNews(RoundOutcome.Done),
        _ => Outdated,
    };

    /// <summary>Completes the source when the phase changes.</summary>
    public void Listen(TaskCompletionSource changed)
    {
        listeners.RemoveAll(static listener => listener.Task.IsCompleted);
        listeners.Add(changed);
    }

    /// <summary>Who gets which partition; none before the leader has assigned.</summary>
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

    /// <summary>The log has taken what was due under that number.</summary>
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

    /// <summary>Members for which the others have waited long enough.</summary>
    public IEnumerable<int> Late(TimeSpan time) =>
        IsDue || gathered.Count == 0 || phase == Phase.Stable || time - since < offers.Values.Max(static offer => offer.Patience) ? []
        : phase == Phase.Gathering ? members.Except(gathered)
        : [Leader];

    /// <summary>After a pause of this process: nobody could be heard.</summary>
    public void Renew(TimeSpan time) => since = time;

    private Result<RoundNews> Take(int member, RoundStep.Offer offer, TimeSpan time)
    {
        if (gathered.Contains(member) && offers[member].Ticket == offer.Ticket)
        {
            return phase == Phase.Gathering ? Waiting : new RoundNews(RoundOutcome.Done)
            {
                Generation = generation,
                Protocol = protocol,
                Leader = IdOf(Leader),
                Parts = member == Leader ? [.. offers.Select(one => new RoundPart(IdOf(one.Key), one.Value.Protocols.First(part => part.Name == protocol).Data))] : [],
            };
        }

        RoundStep.Offer[] all = [.. offers.Where(one => one.Key != member).Select(static one => one.Value), offer];
        if (all[0].Family != offer.Family || Common(all).Count == 0)
        {
            return new Error(ErrorCode.GroupTypeMismatch,
                $"member {IdOf(member)} supports no protocol that all other members support; the protocol type of the group is "
                + $"'{all[0].Family}'");
        }

        if (all.Length > RoundStep.MaxParts || all.Sum(static one => one.Protocols.Sum(static part => (long)part.Bytes)) > RoundStep.MaxBytes)
        {
            return new Error(ErrorCode.MessageTooLarge,
                $"a group with client-side assignment is limited to {RoundStep.MaxParts} members and {RoundStep.MaxBytes} bytes of "
                + "protocol metadata in total");
        }

        Restart();
        since = gathered.Count == 0 ? time : since;
        offers[member] = offer;
        gathered.Add(member);
        return Waiting;
    }

    private RoundNews Take(int member, RoundStep.Sync sync)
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

        return phase != Phase.Stable ? Waiting : new RoundNews(RoundOutcome.Done) { Parts = shares!.TryGetValue(member, out RoundPart? own) ? [own] : [] };
    }

    private bool IsCurrent(int named) => phase != Phase.Gathering && named == generation;

    /// <summary>Who has offered for a round that has not begun need not do so again.</summary>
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

    /// <summary>Each member votes for the first of its protocols that all have; of equals, the older member's wins.</summary>
    private string Vote()
    {
        HashSet<string> common = Common([.. offers.Values]);
        return offers.Values.CountBy(offer => offer.Protocols.First(part => common.Contains(part.Name)).Name).MaxBy(static votes => votes.Value).Key;
    }

    private static HashSet<string> Common(RoundStep.Offer[] all)
    {
        HashSet<string> common = [.. all[0].Protocols.Select(static part => part.Name)];
        Array.ForEach(all, offer => common.IntersectWith(offer.Protocols.Select(static part => part.Name)));
        return common;
    }

    private string IdOf(int member) => new MemberId(group, member).ToString();
}
