using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// A network partition: drops or resets packets on some links. Links to the clients are cut only in the client-to-node direction, which
/// also stalls the node's traffic.
/// </summary>
internal sealed class Partition(TestBed bed, Random random, Cut cut, Func<IReadOnlyList<string>, IEnumerable<Way>> pattern) : LinkFault(bed, random, pattern)
{
    private readonly List<Way> made = [];

    protected override async Task HappenAsync(CancellationToken cancellationToken)
    {
        foreach (Way way in Ways.Where(way => way.To != Way.Clients))
        {
            await Bed.Cuts.CutAsync(cut, AddressOf(way.From), way.To);
            made.Add(way);
        }
    }

    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        foreach (Way way in made)
        {
            Reached reached = await TryAsync(way);
            if (reached == Reached.Connected)
            {
                return $"{way} still connects";
            }

            if (cut == Cut.Drop && reached == Reached.Refused)
            {
                return $"{way} rejects connections instead of dropping packets";
            }

            if (await Bed.Cuts.CaughtAsync(cut, way.To) == 0)
            {
                return $"the firewall rule at {way.To} matched no packets";
            }
        }

        return null;
    }

    public override async Task EndAsync(CancellationToken cancellationToken)
    {
        foreach (Way way in made)
        {
            await Bed.Cuts.HealAsync(cut, AddressOf(way.From), way.To);
        }
    }
}
