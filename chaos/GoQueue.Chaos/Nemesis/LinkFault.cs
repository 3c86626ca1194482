using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>A fault on directed network links. Its nodes are not reserved, so other faults may hit them too.</summary>
internal abstract class LinkFault(TestBed bed, Random random, Func<IReadOnlyList<string>, IEnumerable<Way>> pattern) : Fault
{
    protected TestBed Bed => bed;

    protected Random Random => random;

    protected IReadOnlyList<Way> Ways { get; private set; } = [];

    public sealed override async Task BeginAsync(CancellationToken cancellationToken)
    {
        string[] nodes = [.. bed.Grounds.Select(ground => ground.Node.Id)];
        random.Shuffle(nodes);
        if (await FirstAsync(nodes, cancellationToken) is { } first)
        {
            nodes = [first, .. nodes.Where(node => node != first)];
        }

        Ways = [.. pattern(nodes)];
        Target = string.Join(' ', Ways);
        await HappenAsync(cancellationToken);
    }

    /// <summary>Chooses the first node of the pattern; null keeps the random order.</summary>
    protected virtual Task<string?> FirstAsync(IReadOnlyList<string> drawn, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    protected abstract Task HappenAsync(CancellationToken cancellationToken);

    /// <summary>Tests whether the link's source can reach the destination's peer port or, from the clients, its HTTP port.</summary>
    protected async Task<Reached> TryAsync(Way way)
    {
        if (way.To == Way.Clients)
        {
            return await TryAsync(way.Back); // clients have no listener
        }

        string host = bed.Network.AddressOf(way.To);
        return way.From == Way.Clients
            ? await Task.Run(() => Reach.Try(host, bed[way.To].Node.Ports.Http))
            : await bed.Network.InsideAsync(way.From, () => Reach.Try(host, bed[way.To].Node.Ports.Peer));
    }

    protected string AddressOf(string place) => place == Way.Clients ? bed.Network.OwnAddress : bed.Network.AddressOf(place);
}
