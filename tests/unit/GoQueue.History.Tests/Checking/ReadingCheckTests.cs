using GoQueue.History.Checking;
using GoQueue.History.Events;

namespace GoQueue.History.Tests.Checking;

/// <summary>A run whose readers left out most of the log has seen little of what went wrong, and says so.</summary>
public sealed class ReadingCheckTests
{
    private const int Messages = 20;

    [Theory]
    [InlineData(2, false)]
    [InlineData(17, false)]
    [InlineData(18, true)]
    [InlineData(20, true)]
    public void Readers_must_have_read_what_the_run_asks_for(int read, bool isEnough)
    {
        Verdict verdict = Run(90, read).Check();

        Assert.Equal(isEnough ? Validity.True : Validity.Unknown, verdict.Valid);
        Assert.Equal(
            isEnough ? 0 : 1,
            verdict.Reasons.Count(static reason => reason.Contains("readers had read", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Histories_that_ask_for_nothing_are_judged_as_before() => Assert.Equal(Validity.True, Run(0, 2).Check().Valid);

    [Fact]
    public void One_that_ended_before_the_last_fault_did_is_not_asked() =>
        Assert.Equal(Validity.True, Run(90, Messages, static h => h.Assign(7, 0).Poll(7, "0=0-0", from: 0, next: 1)).Check().Valid);

    private static Script Run(int percent, int read, Action<Script>? before = null)
    {
        Script script = new Script().Configure(run => run with { LeastReadPercent = percent });
        for (int i = 0; i < Messages; i++)
        {
            script.Send(0, $"{i}=0-{i}");
        }

        before?.Invoke(script);
        script.Assign(1, 0).Phase(RunPhase.Healed);
        return script.Poll(1, string.Join(' ', Enumerable.Range(0, read).Select(static i => $"{i}=0-{i}")), from: 0, next: read);
    }
}
