using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class PeerStreamTests
{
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
}
