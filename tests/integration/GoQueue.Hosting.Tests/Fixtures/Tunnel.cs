using System.Net;
using System.Net.Sockets;

namespace GoQueue.Hosting.Tests;

/// <summary>Forwards a loopback port to a broker. While closed, which it initially is, it drops every connection.</summary>
internal sealed class Tunnel : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private volatile CancellationTokenSource open = new();

    public Tunnel(string target)
    {
        Close();
        listener.Start();
        _ = UntilClosedAsync(AcceptAsync(IPEndPoint.Parse(target)));
    }

    public string ConnectionString => $"Address={listener.LocalEndpoint};DirectConnection=true";

    public void Open() => open = new CancellationTokenSource();

    public void Close() => open.Cancel();

    public void Dispose() => listener.Dispose();

    // A closed socket ends each task of the tunnel with an exception.
    private static async Task UntilClosedAsync(Task work) => await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static async Task ForwardAsync(Socket accepted, IPEndPoint target, CancellationToken closed)
    {
        await using NetworkStream client = new(accepted, ownsSocket: true);
        using TcpClient broker = new();
        await broker.ConnectAsync(target, closed);
        NetworkStream upstream = broker.GetStream();
        await Task.WhenAny(UntilClosedAsync(client.CopyToAsync(upstream, closed)), UntilClosedAsync(upstream.CopyToAsync(client, closed)));
    }

    private async Task AcceptAsync(IPEndPoint target)
    {
        while (true)
        {
            _ = UntilClosedAsync(ForwardAsync(await listener.AcceptSocketAsync(), target, open.Token));
        }
    }
}
