using GoQueue.Consensus.Core;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Testing;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class PeerStreamTests
{
    [Fact]
    public async Task A_request_without_a_response_closes_its_stream_only_if_it_was_sent_with_a_timeout()
    {
        MemoryNetwork network = new();
        MemberId from = MemberId.Of(TestCluster.MemberOf(1));
        MemberId to = MemberId.Of(TestCluster.MemberOf(2));
        await using PeerStreams client = StreamsOf(network, from);
        await using PeerStreams server = StreamsOf(network, to);
        await server.BindAsync(server.EndPoint);
        await using ConnectionContext unlimited = await client.ConnectAsync(server.EndPoint);
        await unlimited.Transport.Output.WriteAsync(new byte[1]);
        await using ConnectionContext? accepted = await server.AcceptAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        client.ResponseTimeout = static () => TimeSpan.FromMilliseconds(20);
        await using ConnectionContext limited = await client.ConnectAsync(server.EndPoint);
        await limited.Transport.Output.WriteAsync(new byte[1]);

        await Eventually.TrueAsync(() => limited.ConnectionClosed.IsCancellationRequested, "the request has timed out");
        Assert.False(unlimited.ConnectionClosed.IsCancellationRequested);
    }

    [Fact]
    public async Task A_node_with_another_version_of_the_protocol_is_told_so_and_disturbs_nobody()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(open: DotNextQuorum.Open);
        MemoryTransport old = cluster.Network.Join(new NodeId("old"), new Guid(9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
        byte[] piece = new byte[PeerStreams.HeaderSize + 4];
        piece[0] = PeerStreams.Version + 1;
        foreach (byte[] bytes in new[] { piece, [], [PeerStreams.Version] })
        {
            Result<SharedBuffer> answer = await old.CallAsync(
                cluster[1].Member.Node,
                PeerMessageKind.RaftStream,
                PeerChannel.Control,
                SharedBuffer.CopyOf(bytes),
                TimeSpan.FromMinutes(1),
                CancellationToken.None
            );

            Assert.Equal(bytes == piece ? ErrorCode.PreconditionFailed : ErrorCode.MalformedRequest, answer.Error.Code);
            Assert.True(
                bytes != piece || answer.Error.Detail!.Contains("run the same GoQueue version on both", StringComparison.Ordinal),
                answer.Error.Detail
            );
        }

        await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(1));
    }

    private static PeerStreams StreamsOf(MemoryNetwork network, MemberId member)
    {
        RaftEnvironment environment = new()
        {
            Node = member.Node,
            Incarnation = member.Incarnation,
            Loop = null!,
            Background = null!,
            Time = TimeProvider.System,
            Peers = network.Join(member.Node, member.Incarnation),
            Seed = 1,
            Logger = NullLogger.Instance,
            Meters = null,
        };
        return new PeerStreams(environment, member, new ElectionTimeouts(new RaftOptions(), new Random(1)));
    }
}
