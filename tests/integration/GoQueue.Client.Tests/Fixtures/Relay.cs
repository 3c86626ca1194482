using System.Net;
using System.Net.Sockets;

namespace GoQueue.Client.Tests.Fixtures;

/// <summary>
/// Something between client and server: passes bytes on in small pieces, and may break connections of the client's own HTTP/2.
/// </summary>
internal sealed class Relay : IAsyncDisposable
{
    /// <summary>How frames of 256 KiB are announced, which <see cref="HttpClient"/> does not do.</summary>
    private static readonly byte[] Lean = [0, 5, 0, 4, 0, 0];

    /// <summary>A frame that the client has forbidden.</summary>
    private static readonly byte[] Push = [0, 0, 4, 5, 4, 0, 0, 0, 1, 0, 0, 0, 2];

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> running = [];
    private readonly IPEndPoint server;
    private readonly int pieceBytes;
    private readonly bool breaksLean;

    public Relay(string server, int pieceBytes, bool breaksLean)
    {
        this.server = IPEndPoint.Parse(server);
        this.pieceBytes = pieceBytes;
        this.breaksLean = breaksLean;
        listener.Start();
        running.Add(AcceptAsync());
    }

    public string Address => listener.LocalEndpoint.ToString()!;

    /// <summary>Connections of the client's own HTTP/2.</summary>
    public int LeanConnections { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        listener.Dispose();
        await Task.WhenAll(running);
        stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                Socket client = await listener.AcceptSocketAsync(stopping.Token);
                running.Add(PassAsync(client));
            }
        }
        catch (Exception end) when (end is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // the test is over
        }
    }

    private async Task PassAsync(Socket client)
    {
        using Socket target = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using Socket source = client;
        source.NoDelay = true;
        try
        {
            await target.ConnectAsync(server, stopping.Token);
            byte[] greeting = new byte[4096];
            int count = await source.ReceiveAsync(greeting, stopping.Token);
            bool isLean = greeting.AsSpan(0, count).IndexOf(Lean) >= 0;
            LeanConnections += isLean ? 1 : 0;
            await target.SendAsync(greeting.AsMemory(0, count), stopping.Token);
            if (isLean && breaksLean)
            {
                byte[] settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
                await source.SendAsync((byte[])[.. settings, .. Push], stopping.Token);
                return;
            }

            await Task.WhenAny(CopyAsync(source, target), CopyAsync(target, source));
        }
        catch (Exception end) when (end is OperationCanceledException or SocketException)
        {
            // one of the two left
        }
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        byte[] piece = new byte[pieceBytes];
        try
        {
            while (await from.ReceiveAsync(piece, stopping.Token) is > 0 and int count)
            {
                await to.SendAsync(piece.AsMemory(0, count), stopping.Token);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // one of the two left
        }
    }
}
