using GoQueue.History.Checking;
using GoQueue.History.Events;
using static GoQueue.History.Tests.Checking.Script;

namespace GoQueue.History.Tests.Checking;

/// <summary>How much must have worked for a run to say something.</summary>
public sealed class OperationCounterTests
{
    [Fact]
    public void What_clients_seldom_do_may_have_been_refused_each_time() =>
        Assert.Equal(
            Validity.True,
            Check(static h =>
                h.Receive(1, Delivered("0-0")).Fails("LEASE_EXPIRED").Settle(2, Operation.Extend, "0-0", lease: 1000).Ack(1, "0-0")
            ).Valid
        );

    [Fact]
    public void What_they_do_all_the_time_must_have_worked() =>
        Assert.Contains(
            "receive",
            Assert.Single(Check(static h => h.Fails("NOT_LEADER").Receive(1)).Reasons),
            StringComparison.OrdinalIgnoreCase
        );

    private static Verdict Check(Action<Script> write)
    {
        Script script = new();
        write(script.Send(0, "0=0-0"));
        return HistoryChecker.Check(script.Final("0=0-0", 1).Events, script.Options with { MinimumOk = 1 });
    }
}
