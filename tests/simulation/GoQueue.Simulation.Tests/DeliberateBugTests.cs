using GoQueue.Simulation.Running;
using GoQueue.Simulation.Scenarios;
using GoQueue.Testing.Framework;

namespace GoQueue.Simulation.Tests;

/// <summary>
/// A checker that never failed a broken system proves nothing: each bug, switched on, is caught within a bounded number of seeds.
/// </summary>
[Trait("Speed", "SeedSearch")]
public sealed class DeliberateBugTests
{
    public DeliberateBugTests() => TaskFailures.ExpectFromPlantedBug();

    /// <summary>Scenario, the switch, and the seeds within which it must show.</summary>
    public static TheoryData<string, string, int> Bugs =>
        new()
        {
            { "raft", "CountBeforeFlush", 10 },
            { "raft", "CommitOlderTermByCounting", 40 },
            { "raft", "SkipReadIndexCheckAfterPause", 300 },
            { "raft", "VoteWithoutFlushing", 800 },
            { "lone", "AckBeforeFlush", 40 },
            { "journal", "AckBeforeFrameFlush", 20 },
            { "journal", "ReuseBeforeSegmentFlush", 40 },
            { "cluster", "AckBeforeReplication", 20 },
            { "cluster", "ServeAboveHighWatermark", 20 },
            { "cluster", "TruncateToHighWatermark", 60 },
            { "cluster", "ForgetProducerState", 60 },
            { "cluster", "ForgetMessageIds", 60 },
            { "disks", "OneRoundOfEpochTruncation", 400 },
            { "cluster", "TellOwnStart", 60 },
            { "cluster", "RefuseStored", 60 },
            { "groups", "ThrowAfterExpiry", 5 },
            { "cluster", "AlterBody", 20 },
            { "cluster", "SwapBatches", 20 },
            { "cluster", "LeaveOutInside", 20 },
            { "cluster", "LeaveOutFirst", 20 },
            { "cluster", "AckEarlier", 20 },
            { "cluster", "StaleEnd", 20 },
            { "cluster", "EndGoesBack", 20 },
            { "cluster", "ForgetOldRecords", 20 },
            { "cluster", "NeverAcknowledge", 20 },
            { "cluster", "ReadNeighbour", 20 },
            { "groups", "SettleUnseen", 20 },
            { "groups", "ForgetSettledMessages", 60 },
            { "groups", "LeaseTwice", 20 },
            { "groups", "AcceptOldReceipt", 20 },
            { "groups", "ForgetAttempts", 20 },
            { "members", "GrantBeforeRevoked", 40 },
            { "members", "CommitCurrentPoll", 60 },
            { "members", "DropCommit", 20 },
            { "members", "HidePartition", 20 },
            { "groups", "HoldReturned", 20 },
            { "groups", "PassOverFirst", 40 },
            { "groups", "MixPriorities", 20 },
            { "groups", "PassOverParents", 100 },
            { "swarm", "RedriveToAllGroups", 60 },
            { "swarm", "DeleteUnsettled", 60 },
            { "swarm", "ForgetDurableLeases", 200 },
            { "swarm", "PurgeKeepsDelayed", 1000 },
            { "swarm", "FollowMessageId", 1000 },
            { "swarm", "KeepReplacedRun", 150 },
            { "swarm", "FreeBeforeCommit", 60 },
            { "swarm", "ReplayFreedLog", 150 },
            { "swarm", "ShortTtl", 150 },
            { "swarm", "ShortQueueRetention", 150 },
            { "swarm", "NoBackoff", 150 },
            { "swarm", "ExtraAttempt", 150 },
            { "swarm", "KeptExpiry", 150 },
            { "swarm", "HiddenSnsFailure", 150 },
            { "swarm", "UnorderedFanOut", 150 },
            { "transactions", "ReadAborted", 20 },
            { "transactions", "ReadOpen", 20 },
            { "transactions", "ForgetAborted", 20 },
            { "transactions", "SkipPartitionCheck", 20 },
            { "transactions", "KeepEpoch", 20 },
            { "transactions", "LoseMarker", 20 },
            { "delays", "LoseDelayed", 20 },
            { "delays", "DeliverTwice", 20 },
            { "delays", "ForgetCancel", 60 },
            { "delays", "TrustWallClock", 20 },
            { "tiering", "EvictBeforeCommit", 20 },
            { "tiering", "IgnoreAbortedRanges", 40 },
        };

    /// <summary>
    /// Those of the bugs that clients can see: the scenario, the seeds within which the history of one of them must show it, and the
    /// anomalies it must show there. Every id of the L table but L14, which clients cannot see, T11, and those of queues that a broker can
    /// break.
    /// </summary>
    public static TheoryData<string, string, int, string[]> VisibleBugs =>
        new()
        {
            { "lone", "AckBeforeFlush", 60, ["L1", "L3", "T11"] },
            { "damage", "ElectFirstToReturn", 60, ["L1"] },
            { "damage", "IgnoreStalledDisk", 10, ["L15"] },
            { "cluster", "AckBeforeReplication", 60, ["L1", "L2"] },
            { "cluster", "ServeAboveHighWatermark", 60, ["L2"] },
            { "cluster", "TruncateToHighWatermark", 60, ["L1", "L2"] },
            { "cluster", "ForgetProducerState", 60, ["L5"] },
            { "cluster", "ForgetMessageIds", 60, ["L5"] },
            { "cluster", "RefuseStored", 60, ["L6"] },
            { "cluster", "AlterBody", 20, ["L7"] },
            { "cluster", "SwapBatches", 20, ["L8"] },
            { "cluster", "LeaveOutInside", 20, ["L8"] },
            { "cluster", "LeaveOutFirst", 20, ["L9"] },
            { "cluster", "AckEarlier", 20, ["L3", "L4", "L10"] },
            { "cluster", "StaleEnd", 20, ["L11"] },
            { "cluster", "EndGoesBack", 20, ["L12"] },
            { "cluster", "ForgetOldRecords", 20, ["L13"] },
            { "cluster", "NeverAcknowledge", 20, ["L15"] },
            { "cluster", "ReadNeighbour", 20, ["L3", "L5"] },
            { "groups", "SettleUnseen", 20, ["Q1"] },
            { "groups", "ForgetSettledMessages", 60, ["Q2"] },
            { "deposed", "TrustOldCommit", 20, ["Q2"] },
            { "groups", "LeaseTwice", 20, ["Q3"] },
            { "groups", "AcceptOldReceipt", 20, ["Q4"] },
            { "groups", "ForgetAttempts", 20, ["Q5", "Q6"] },
            { "groups", "PassOverFirst", 40, ["Q7"] },
            { "groups", "MixPriorities", 20, ["Q9"] },
            { "members", "CommitCurrentPoll", 60, ["O4"] },
            { "members", "DropCommit", 20, ["O5"] },
            { "limits", "DeleteUnsettled", 40, ["Q1"] },
            { "limits", "ForgetDurableLeases", 40, ["Q3"] },
            { "limits", "ForgetFilter", 20, ["Q13"] },
            { "limits", "SkipPermits", 20, ["Q14"] },
            { "jobs", "HideDueRetries", 10, ["Q15"] },
            { "jobs", "ChargeLostLeases", 60, ["Q16"] },
            { "transactions", "ReadAborted", 20, ["T2"] },
            { "transactions", "ReadOpen", 60, ["T2", "T5"] },
            { "transactions", "ForgetAborted", 60, ["T2"] },
            { "transactions", "KeepEpoch", 20, ["T2"] },
            { "transactions", "LoseMarker", 20, ["L15"] },
            { "restore", "IgnoreCut", 60, ["T3"] },
            { "delays", "LoseDelayed", 20, ["D2"] },
            { "delays", "DeliverTwice", 20, ["D3"] },
            { "delays", "ForgetCancel", 60, ["D4"] },
            { "delays", "TrustWallClock", 20, ["D1"] },
            { "tiering", "EvictBeforeCommit", 40, ["L15"] },
            { "tiering", "IgnoreAbortedRanges", 40, ["T2"] },
        };

    /// <summary>
    /// Goal: the checker that judges real clusters finds what a broken broker does. Method: nothing is looked at from inside, only what
    /// clients saw.
    /// </summary>
    [Theory]
    [MemberData(nameof(VisibleBugs))]
    public void A_deliberate_bug_is_caught_by_the_history_of_the_clients_alone(string scenario, string bug, int seeds, string[] anomalies)
    {
        Scenario world = AllScenarios.Named(scenario)[0];
        for (int seed = 1; seed <= seeds; seed++)
        {
            SeedOutcome outcome = SeedRunner.Run(world, (ulong)seed, new RunOptions { Bug = bug, IsJudgedByHistoryAlone = true });
            if (
                outcome.Failure is { } failure
                && failure.Detail.StartsWith("the history of the clients shows it", StringComparison.Ordinal)
                && anomalies.All(id => failure.Detail.Contains($"; {id} ", StringComparison.Ordinal))
            )
            {
                return;
            }
        }

        Assert.Fail($"the histories of {seeds} seeds of {scenario} did not show {string.Join(", ", anomalies)} of {bug}");
    }

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_deliberate_bug_is_caught(string scenario, string bug, int seeds)
    {
        Scenario world = AllScenarios.Named(scenario)[0];
        for (int seed = 1; seed <= seeds; seed++)
        {
            SeedOutcome outcome = SeedRunner.Run(world, (ulong)seed, new RunOptions { Bug = bug });
            // a bug may also leave nothing to look at
            if (outcome.Failure is { } failure && !failure.Detail.EndsWith("the run proves nothing", StringComparison.Ordinal))
            {
                Assert.NotEqual("harness", failure.Rule);
                Assert.NotEqual("determinism", failure.Rule);
                return;
            }
        }

        Assert.Fail($"{seeds} seeds of {scenario} did not notice {bug}");
    }
}
