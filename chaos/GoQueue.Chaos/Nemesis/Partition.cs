using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// A network partition: drops or resets packets on some links. Links to the clients are cut only in the client-to-node direction, which
/// also stalls the node's traffic.
/// </summary>
internal sealed class Partition(TestBed bed, Random random, Cut cut, Func<IReadOnlyList<string>, IEnumerable<DirectedLink>> pattern)
    : LinkFault(bed, random, pattern)
{
    private readonly List<DirectedLink> made = [];

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        foreach (DirectedLink link in Links.Where(directedLink => directedLink.To != DirectedLink.Clients))
        {
            await Bed.Cuts.CutAsync(cut, AddressOf(link.From), link.To);
            made.Add(link);
        }
    }

    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        foreach (DirectedLink link in made)
        {
            Reached reached = await TryAsync(link);
            if (reached == Reached.Connected)
            {
                return $"{link} still connects";
            }

            if (cut == Cut.Drop && reached == Reached.Refused)
            {
                return $"{link} rejects connections instead of dropping packets";
            }

            if (await Bed.Cuts.CaughtAsync(cut, link.To) == 0)
            {
                return $"the firewall rule at {link.To} matched no packets";
            }
        }

        return null;
    }

    public override async Task EndAsync(CancellationToken cancellationToken)
    {
        foreach (DirectedLink link in made)
        {
            await Bed.Cuts.HealAsync(cut, AddressOf(link.From), link.To);
        }
    }
}
