using System.Text;
using GoQueue.Client;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>
/// Connects clients to the peer port and a peer to the client ports. The node must close each connection promptly and log what it received.
/// </summary>
internal static class CrossedPorts
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HeaderTimeout = TimeSpan.FromSeconds(15); // the default of http.header-timeout

    public static async Task RunAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        Node node = await trial.LeaderAsync();
        byte[] http = Encoding.ASCII.GetBytes("GET /v1/topics HTTP/1.1\r\nhost: x\r\n\r\n");
        (byte[] response, bool isClosed) = await RawConnection.SendAsync(node.Ports.Peer, http, WaitTimeout, stage.Cancelled);
        stage.FailIf(!isClosed, $"REST at the peer port: the connection stays open, {response.Length} bytes came");
        stage.FailIf(!node.Logged("http"), "REST at the peer port: the log does not say what came");

        await using (
            GoQueueClient client = GoQueueClient.Connect(
                new GoQueueClientOptions { Address = $"127.0.0.1:{node.Ports.Peer}", RequestTimeout = WaitTimeout }
            )
        )
        {
            try
            {
                await client.Admin.ListTopicsAsync(stage.Cancelled);
                stage.Fail("gRPC at the peer port: a client got an answer");
            }
            catch (GoQueueException rejection)
            {
                stage.Note($"gRPC at the peer port: {rejection.Code}");
            }
        }

        foreach ((string what, int port) in new[] { ("REST", node.Ports.Http), ("gRPC", node.Ports.Grpc), ("metrics", node.Ports.Metrics) })
        {
            // The gRPC listener treats an unterminated line as a possible HTTP/1.1 request until the header timeout.
            TimeSpan timeout = what == "gRPC" ? HeaderTimeout + WaitTimeout : WaitTimeout;
            (byte[] back, bool ended) = await RawConnection.SendAsync(port, PeerHello.Speaking(1, 1, 40), timeout, stage.Cancelled);
            stage.FailIf(!ended, $"a peer at the {what} port: the connection stays open, {back.Length} bytes came");
        }

        await trial.WaitForAcksAsync();
        TopicView topic = await trial.Cluster.TopicAsync(trial.Topic, stage.Cancelled);
        stage.FailIf(!topic.IsFullyInSync, $"somebody was pushed out: {topic}");
        await trial.FinishAsync();
    }
}
