using GoQueue.Broker.Controller;
using GoQueue.Broker.Health;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Tests.Health;

public sealed class RestartWaitTests
{
    private static readonly NodeList Absent = NodeList.From([new NodeId("n3")]);
    private static readonly Error NoLeader = new(ErrorCode.NotLeader, "no leader");
    private static readonly ControllerOptions Options = new() { UnconfirmedWait = TimeSpan.FromSeconds(15) };
    private static readonly QuorumStatus Waiting = new()
    {
        Sequence = 1,
        Leader = null,
        IsLeader = false,
        Term = 1,
        CommitIndex = 0,
        AppliedIndex = 0,
        Members = [],
        VoterWait = new(Absent, TimeSpan.FromSeconds(20)),
    };

    [Fact]
    public void An_error_names_the_absent_node_and_both_waits_until_they_end()
    {
        RestartWait wait = new();

        wait.Update(MetadataImage.Empty, Waiting, Absent, Options, TimeSpan.Zero);
        Assert.Matches("^no leader; .* node n3, .* about 35 s ", wait.Explain(NoLeader)?.Detail);
        Assert.Equal(ErrorCode.NotLeader, wait.Explain(NoLeader)?.Code);
        Assert.Null(wait.Explain(new Error(ErrorCode.UnknownTopic, "no such topic")));

        wait.Update(MetadataImage.Empty, Waiting with { Leader = new NodeId("n1"), VoterWait = null }, Absent, Options, TimeSpan.Zero);
        Assert.Null(wait.Explain(NoLeader));
    }
}
