using System.Net;
using System.Net.Sockets;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Exchanges raw bytes with a loopback port.</summary>
internal static class RawConnection
{
    /// <summary>
    /// Sends bytes and reads until the peer closes or <paramref name="timeout"/> expires. Returns the response and whether the peer
    /// closed.
    /// </summary>
    public static async Task<(byte[] Answer, bool IsClosed)> SendAsync(
        int port,
        byte[] bytes,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        using MemoryStream response = new();
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), limit.Token);
            await socket.SendAsync(bytes, limit.Token);
            byte[] buffer = new byte[4096];
            while (true)
            {
                int read = await socket.ReceiveAsync(buffer, limit.Token);
                if (read == 0)
                {
                    return (response.ToArray(), true);
                }

                response.Write(buffer, 0, read);
            }
        }
        catch (SocketException)
        {
            return (response.ToArray(), true); // reset
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (response.ToArray(), false);
        }
    }
}
