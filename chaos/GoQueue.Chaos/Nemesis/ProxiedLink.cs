using System.Net;
using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Routes a node's peer connections, in both directions, through a fault-injecting proxy. The kernel redirects new connections, and
/// existing ones are reset to force a reconnect.
/// </summary>
internal sealed class ProxiedLink(TestBed bed, Random random, Func<Random, LinkBehavior> manners, TimeSpan repeatAfter = default)
    : LinkFault(bed, random, Patterns.Single)
{
    private readonly Dictionary<DirectedLink, LinkProxy> proxies = [];
    private readonly CancellationTokenSource stop = new();
    private Task repeating = Task.CompletedTask;

    public override bool IsHidden => Links.Count > 0 && Bed.IsTaken(Links[0].From);

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        LinkBehavior chosen = manners(Random);
        foreach (DirectedLink link in Links)
        {
            LinkProxy proxy = new(
                IPAddress.Parse(Bed.Network.OwnAddress),
                new IPEndPoint(IPAddress.Parse(Bed.Network.AddressOf(link.To)), Bed[link.To].Node.Ports.Peer)
            );
            proxies.Add(link, proxy);
            await Bed.Cuts.RedirectAsync(link.From, Bed.Network.AddressOf(link.To), Bed.Network.OwnAddress, proxy.Port);
        }

        foreach (DirectedLink directedLink in Links)
        {
            await Bed.Cuts.BreakAsync(directedLink.From, Bed.Network.AddressOf(directedLink.To));
        }

        if (repeatAfter == TimeSpan.Zero)
        {
            Behave(chosen);
        }
        else
        {
            repeating = RepeatAsync(chosen);
        }
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(proxies.Values.Sum(proxy => proxy.Connections) > 0 ? null : "no connection came through the proxy");

    public override async Task EndAsync(CancellationToken cancellationToken)
    {
        await stop.CancelAsync();
        await repeating;
        stop.Dispose();
        foreach (DirectedLink link in proxies.Keys)
        {
            await Bed.Cuts.RemoveRedirectAsync(link.From, Bed.Network.AddressOf(link.To));
        }

        foreach (LinkProxy proxy in proxies.Values)
        {
            await proxy.DisposeAsync(); // resets its connections; the nodes reconnect directly
        }
    }

    private void Behave(LinkBehavior how)
    {
        foreach (LinkProxy proxy in proxies.Values)
        {
            proxy.Behavior = how;
        }
    }

    /// <summary>
    /// Alternates between normal and faulty behavior. A permanent stall would be a plain partition, and a link without replies would never
    /// come up.
    /// </summary>
    private async Task RepeatAsync(LinkBehavior bad)
    {
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(repeatAfter, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Behave(bad);
            await Task.Delay(repeatAfter, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Behave(LinkBehavior.Plain);
        }
    }
}
