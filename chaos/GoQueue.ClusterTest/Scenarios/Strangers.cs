using System.Net;
using System.Net.Sockets;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Sends garbage, a future version, oversized data or nothing to a leader's peer port. The cluster must be unaffected.</summary>
internal static class Strangers
{
    private const int IdleConnections = 100;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    public static async Task RunAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        Node node = await trial.LeaderAsync();
        int port = node.Ports.Peer;
        byte[] garbage = new byte[64 << 10];
        new Random(4711).NextBytes(garbage);
        foreach (
            (string what, byte[] bytes) in new[]
            {
                ("garbage", garbage),
                ("a hello with a huge length", PeerHello.Damaged(at: 8)),
                ("a hello with a wrong checksum", PeerHello.Damaged(at: 12)),
                ("a hello of this version with nonsense in it", PeerHello.Speaking(1, 1, 40)),
            }
        )
        {
            (byte[] response, bool isClosed) = await RawConnection.SendAsync(port, bytes, WaitTimeout, stage.Cancelled);
            stage.FailIf(!isClosed, $"{what}: the connection stays open, {response.Length} bytes came");
        }

        (byte[] rejection, _) = await RawConnection.SendAsync(port, PeerHello.Speaking(40, 42, 100), WaitTimeout, stage.Cancelled);
        stage.FailIf(
            PeerHello.RejectionCode(rejection) != PeerHello.NoCommonVersion,
            $"a future version is refused with {PeerHello.RejectionCode(rejection)?.ToString() ?? "nothing"}, not with 'version not supported'"
        );

        List<Socket> idle = [];
        try
        {
            for (int i = 0; i < IdleConnections; i++)
            {
                Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                idle.Add(socket);
                await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), stage.Cancelled);
            }

            await trial.WaitForAcksAsync();
            TopicView topic = await trial.Cluster.TopicAsync(trial.Topic, stage.Cancelled);
            stage.FailIf(!topic.IsFullyInSync, $"strangers pushed somebody out: {topic}");
        }
        finally
        {
            idle.ForEach(socket => socket.Dispose());
        }

        await trial.FinishAsync();
    }
}
