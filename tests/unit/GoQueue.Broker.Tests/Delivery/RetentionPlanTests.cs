using GoQueue.Broker.Retention;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The log starts at 10, its high watermark is 100, and all of it has expired unless a limit says otherwise.</summary>
public sealed class RetentionPlanTests
{
    private const RetentionRole Native = RetentionRole.Settles | RetentionRole.KeepsFailures;

    private static readonly RetentionInputs Unlimited = new(new Offset(10), new Offset(100), new Offset(100), Offset.Zero);

    private static readonly Dictionary<string, Func<RetentionInputs, long, RetentionInputs>> Limits = new()
    {
        ["high watermark"] = static (inputs, at) => inputs with { HighWatermark = new Offset(at) },
        ["age"] = static (inputs, at) => inputs with { Expired = new Offset(at) },
        ["lease"] = static (inputs, at) => With(inputs, Native, DueState.Held, at),
        ["retry"] = static (inputs, at) => With(inputs, Native, DueState.Failed, at),
        ["revoked lease"] = static (inputs, at) => With(inputs, Native, DueState.Revoked, at),
        ["dead letter"] = static (inputs, at) => With(inputs, Native, DueState.Rejected, at),
        ["TTL"] = static (inputs, at) => With(inputs, Native | RetentionRole.KeepsExpired, DueState.Expired, at),
        ["examination"] = static (inputs, at) =>
            inputs with
            {
                Groups = [.. inputs.Groups, new(default, RetentionRole.None, [], new Offset(at))],
            },
    };

    public static TheoryData<string, string> Pairs
    {
        get
        {
            TheoryData<string, string> pairs = [];
            foreach (string first in Limits.Keys)
            {
                Limits.Keys.Where(second => second != first).ToList().ForEach(second => pairs.Add(first, second));
            }

            return pairs;
        }
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void The_lowest_limit_decides_and_the_start_never_decreases(string lower, string higher)
    {
        RetentionInputs limited = Limits[higher](Unlimited, 60);

        Assert.Equal(60, RetentionPlan.Of(limited).Start.Value);
        Assert.Equal(30, RetentionPlan.Of(Limits[lower](limited, 30)).Start.Value);
        Assert.Equal(10, RetentionPlan.Of(Limits[lower](limited, 5)).Start.Value);
    }

    [Theory]
    [InlineData(20, 50, 50)]
    [InlineData(50, 20, 50)]
    [InlineData(500, 20, 100)]
    [InlineData(20, 500, 100)]
    public void The_later_of_age_and_settlement_is_due_up_to_the_high_watermark(long expired, long settled, long start) =>
        Assert.Equal(start, RetentionPlan.Of(Unlimited with { Expired = new Offset(expired), Settled = new Offset(settled) }).Start.Value);

    /// <summary>The columns are Waiting, Failed, Expired, Hidden, Held, Revoked and Rejected.</summary>
    [Theory]
    [InlineData(0, "Count Count  Ignore Ignore Count Count  Count")]
    [InlineData(1, "Lose  Lose   Skip   Skip   Count Lose   Count")]
    [InlineData(2, "Count Reject Ignore Ignore Wait  Reject Wait")]
    [InlineData(3, "Lose  Reject Skip   Skip   Wait  Reject Wait")]
    [InlineData(7, "Lose  Reject Reject Skip   Wait  Reject Wait")]
    public void Each_state_has_one_fate_in_each_role(int role, string fates) =>
        Assert.Equal(
            fates.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            Enum.GetValues<DueState>().Select(state => $"{RetentionPlan.FateOf(state, (RetentionRole)role)}")
        );

    [Fact]
    public void A_group_that_is_only_counted_causes_no_further_pass_while_a_lease_holds_the_start()
    {
        RetentionInputs paused = Limits["examination"](Unlimited, 60);

        Assert.Equal(60, RetentionPlan.Of(paused).PausedAt.Value);
        Assert.True(RetentionPlan.Of(Limits["lease"](paused, 30)) is { PausedAt.IsNone: true, Awaited.Count: 1 });
    }

    private static RetentionInputs With(RetentionInputs inputs, RetentionRole role, DueState state, long at) =>
        inputs with
        {
            Groups = [.. inputs.Groups, new(default, role, [new(new(new Offset(at), new Offset(at + 1)), state)], new Offset(100))],
        };
}
