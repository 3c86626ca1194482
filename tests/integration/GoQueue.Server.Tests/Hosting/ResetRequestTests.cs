using System.Net;
using System.Net.Sockets;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Security;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Tests.Hosting;

public sealed class ResetRequestTests
{
    private readonly StoppedTime time = new();

    [Theory]
    [InlineData("HTTP/2", true, false)]
    [InlineData("HTTP/2", false, true)]
    [InlineData("HTTP/1.1", true, true)]
    public async Task Only_a_reset_HTTP2_request_is_dropped(string protocol, bool isReset, bool isHandled) =>
        Assert.Equal(isHandled, await SendAsync(new ResetRequests(1, time), protocol, isReset, null));

    [Fact]
    public async Task Too_many_resets_in_one_window_close_the_connection()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint);
        ClientConnection connection = new(ListenerKind.Grpc, null, default, socket);
        ResetRequests resets = new(1, time);

        await SendAsync(resets, "HTTP/2", isReset: true, connection);
        time.Pass(TimeSpan.FromSeconds(10));
        await SendAsync(resets, "HTTP/2", isReset: true, connection);
        Assert.Equal(1, socket.Send("x"u8));

        await SendAsync(resets, "HTTP/2", isReset: true, connection);
        Assert.Throws<SocketException>(() => socket.Send("x"u8));
    }

    [Fact]
    public async Task A_client_that_waits_for_a_full_window_learns_of_the_close()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using Socket server = await listener.AcceptSocketAsync();
        using NetworkStream received = new(server);
        Task<int> sending = client.SendAsync(new byte[64 << 20]);
        while (client.Poll(0, SelectMode.SelectWrite) || !server.Poll(0, SelectMode.SelectRead))
        {
            await Task.Yield();
        }

        new ClientConnection(ListenerKind.Grpc, null, default, server).Close();

        // Kestrel reads to the end before it disposes of the socket. The read fails if the window was not yet full.
        await Record.ExceptionAsync(() => received.CopyToAsync(Stream.Null));
        server.Dispose();

        await Assert.ThrowsAsync<SocketException>(() => sending.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    /// <summary>Returns whether the handler ran.</summary>
    private static async Task<bool> SendAsync(ResetRequests resets, string protocol, bool isReset, ClientConnection? connection)
    {
        DefaultHttpContext http = new() { RequestAborted = new CancellationToken(isReset) };
        http.Request.Protocol = protocol;
        http.Features.Set(connection);
        bool isHandled = false;
        await resets.InvokeAsync(http, _ =>
        {
            isHandled = true;
            return Task.CompletedTask;
        });
        return isHandled;
    }
}
