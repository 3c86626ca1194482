using System.Net;
using System.Net.Sockets;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests;

public sealed class ConnectionResetTests
{
    /// <summary>A node that is killed resets the connections that it has not accepted. Some resets arrive before the client's first write.</summary>
    [Fact]
    public async Task A_node_that_resets_a_new_connection_is_unreachable()
    {
        using Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        GoQueueClientOptions options = new() { Address = $"{listener.LocalEndPoint}" };
        using GrpcChannel channel = new(options, options.Validate()[0]);
        new Thread(() => ResetAll(listener)).Start();

        for (int i = 0; i < 300; i++)
        {
            GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() =>
                channel.CallAsync("GetMetadata", new GetMetadataRequest(), GetMetadataResponse.Parser, CancellationToken.None)
            );
            Assert.True(failure.Code == ErrorCode.Unreachable, failure.ToString());
        }
    }

    private static void ResetAll(Socket listener)
    {
        try
        {
            while (true)
            {
                using Socket accepted = listener.Accept();
                accepted.Close(timeout: 0);
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }
}
