namespace GoQueue.Chaos.Networks;

/// <summary>A directed network link. Endpoints are node names or <see cref="Clients"/>.</summary>
internal readonly record struct DirectedLink(string From, string To)
{
    public const string Clients = "clients";

    public DirectedLink Back => new(To, From);

    public override string ToString() => $"{From}->{To}";
}
