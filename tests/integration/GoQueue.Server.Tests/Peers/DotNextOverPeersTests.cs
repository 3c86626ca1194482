using GoQueue.Certificates;
using GoQueue.Consensus;
using GoQueue.Consensus.DotNext;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Peers;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Server.Tests.Peers;

/// <summary>
/// DotNext has no port of its own: what it says travels on the peer port, behind its certificates and its checks of cluster and disk.
/// </summary>
public sealed class DotNextOverPeersTests : IDisposable
{
    private readonly TempFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Its_quorum_decides_over_the_peer_port_with_TLS()
    {
        using TestAuthority authority = new(folder.Path, "prod");
        await using PeerNodes nodes = new();
        PeerTransport[] transports =
        [
            .. await Task.WhenAll(
                Enumerable
                    .Range(1, 3)
                    .Select(number =>
                        nodes.StartAsync(
                            $"n{number}",
                            IncarnationOf(number),
                            "cluster",
                            PeerTlsTests.TlsOf(authority, authority, $"n{number}"),
                            silence: TimeSpan.FromMinutes(1)
                        )
                    )
            ),
        ];
        Genesis genesis = new(
            "cluster",
            [
                .. transports.Select(
                    (transport, i) => new QuorumMember(transport.Self, IncarnationOf(i + 1), "127.0.0.1", transport.Endpoint.Port)
                ),
            ],
            []
        );
        using TurnThreads loops = new("raft", 3);
        List<RaftMetadataLog> logs = [];
        foreach (PeerTransport transport in transports)
        {
            transport.SetPeers([.. transports.Select(static other => PeerNodes.AddressOf(other))]);
            logs.Add(
                DotNextQuorum.Open(
                    new VirtualDisk(logs.Count).Root,
                    genesis,
                    new RaftOptions { RequestTimeout = TimeSpan.FromMinutes(1) },
                    new RaftEnvironment
                    {
                        Node = transport.Self,
                        Incarnation = IncarnationOf(logs.Count + 1),
                        Loop = loops,
                        Background = loops,
                        Time = TimeProvider.System,
                        Peers = transport,
                        Seed = logs.Count,
                        Logger = NullLogger.Instance,
                        Meters = null,
                    }
                )
            );
        }

        foreach (RaftMetadataLog log in logs)
        {
            Result<MetadataOutcome> decided = await log.ProposeAsync(new AllocateProducerIdsCommand(1), CancellationToken.None);
            Assert.True(decided.IsOk, decided.Error.ToString());
        }

        Assert.True((await logs[0].ReadIndexAsync(CancellationToken.None)).IsOk);
        Assert.Equal(3, logs[0].Image.NextProducerId.Value);
        await Task.WhenAll(logs.Select(static log => log.DisposeAsync().AsTask()));
    }

    private static Guid IncarnationOf(int number) => new(number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);
}
