using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>A fault on directed network links. Its nodes are not reserved, so other faults may hit them too.</summary>
internal abstract class LinkFault(TestBed bed, Random random, Func<IReadOnlyList<string>, IEnumerable<DirectedLink>> pattern) : Fault
{
    protected TestBed Bed => bed;

    protected Random Random => random;

    protected IReadOnlyList<DirectedLink> Links { get; private set; } = [];

    public sealed override async Task BeginAsync(CancellationToken cancellationToken)
    {
        string[] nodes = [.. bed.Nodes.Select(resources => resources.Node.Id)];
        random.Shuffle(nodes);
        if (await FirstAsync(nodes, cancellationToken) is { } first)
        {
            nodes = [first, .. nodes.Where(node => node != first)];
        }

        Links = [.. pattern(Aim ?? nodes)];
        Target = string.Join(' ', Links);
        await InjectAsync(cancellationToken);
    }

    /// <summary>Chooses the first node of the pattern; null keeps the random order.</summary>
    protected virtual Task<string?> FirstAsync(IReadOnlyList<string> drawn, CancellationToken cancellationToken) =>
        Task.FromResult<string?>(null);

    protected abstract Task InjectAsync(CancellationToken cancellationToken);

    /// <summary>Tests whether the link's source can reach the destination's peer port or, from the clients, its HTTP port.</summary>
    protected async Task<Reached> TryAsync(DirectedLink link)
    {
        if (link.To == DirectedLink.Clients)
        {
            return await TryAsync(link.Back); // clients have no listener
        }

        string host = bed.Network.AddressOf(link.To);
        return link.From == DirectedLink.Clients
            ? await Task.Run(() => Reach.Try(host, bed[link.To].Node.Ports.Http))
            : await bed.Network.InsideAsync(link.From, () => Reach.Try(host, bed[link.To].Node.Ports.Peer));
    }

    protected string AddressOf(string place) => place == DirectedLink.Clients ? bed.Network.OwnAddress : bed.Network.AddressOf(place);
}
