using GoQueue.Consensus;
using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Hosting;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Formation;

public sealed class MetadataConversionTests : IDisposable
{
    private static readonly QuorumMember Member = new(new NodeId("n1"), new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), "localhost", 7000);
    private static readonly FormationRecord Formed = new(
        FormationStage.Formed,
        new FormationProposal(Member.Node, Member.Incarnation, 1, Guid.Empty),
        new Genesis("shop", [Member], []),
        1
    );

    private readonly TempFolder folder = new();
    private readonly PhysicalLogDirectory directory;

    public MetadataConversionTests()
    {
        directory = new PhysicalLogDirectory(folder.Path);
        directory.Lock("node.lock").Dispose();
    }

    public void Dispose() => folder.Dispose();

    [Fact]
    public void A_stopped_node_gets_the_other_engine_and_back_and_nothing_else_changes()
    {
        new FormationFile(directory).Save(Formed);

        Assert.Contains("from builtin to dotnext", MetadataConversion.Run(folder.Path, " DotNext "), StringComparison.Ordinal);
        Assert.Equal(
            Formed with
            {
                Genesis = Formed.Genesis with { Engine = MetadataEngine.DotNext },
            },
            new FormationFile(directory).Load()
        );
        Assert.Contains("already", MetadataConversion.Run(folder.Path, "dotnext"), StringComparison.Ordinal);

        MetadataConversion.Run(folder.Path, "builtin");
        Assert.Equal(Formed, new FormationFile(directory).Load());
    }

    [Fact]
    public void What_cannot_be_converted_is_refused_with_what_to_do()
    {
        Assert.Contains("no cluster has formed", Refused(folder.Path, "dotnext"), StringComparison.Ordinal);
        new FormationFile(directory).Save(Formed with { Stage = FormationStage.Accepted });
        Assert.Contains("no cluster has formed", Refused(folder.Path, "dotnext"), StringComparison.Ordinal);
        Assert.Contains("the engines are builtin, dotnext", Refused(folder.Path, "raft"), StringComparison.Ordinal);
        Assert.Contains(
            "not a node's data directory",
            Refused(Path.Combine(folder.Path, "elsewhere"), "dotnext"),
            StringComparison.Ordinal
        );
        Assert.False(Directory.Exists(Path.Combine(folder.Path, "elsewhere")));
        using (directory.Lock("node.lock"))
        {
            Assert.Contains("stop all nodes", Refused(folder.Path, "dotnext"), StringComparison.Ordinal);
        }
    }

    private static string Refused(string path, string engine) =>
        Assert.Throws<StartupException>(() => MetadataConversion.Run(path, engine)).Message;
}
