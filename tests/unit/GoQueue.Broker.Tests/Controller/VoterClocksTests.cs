using GoQueue.Broker.Controller;
using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Tests.Controller;

public sealed class VoterClocksTests
{
    private const long Time = 1_700_000_000_000;
    private const long Hour = 3_600_000;

    private readonly VoterClocks clocks = new();

    [Theory]
    [InlineData(Hour, 3)]
    [InlineData(-Hour, 3)]
    [InlineData(-Hour, 2)]
    public void The_earlier_agreed_time_decides_between_two_clocks(long skew, int voters)
    {
        UnixMillis previous = new(Time - 10);
        clocks.Report(new NodeId("n1"), new UnixMillis(Time + skew), Quorum(2, voters), TimeSpan.Zero, previous);

        Assert.Equal(Time, clocks.Report(new NodeId("n2"), new UnixMillis(Time), Quorum(2, voters), TimeSpan.Zero, previous).Value);
    }

    [Theory]
    [InlineData(-Hour, Time - 60_000)]
    [InlineData(Hour, Time - 60_000)]
    [InlineData(Hour, Time + 60_000)]
    [InlineData(Hour, Time + (2 * Hour))]
    public void After_a_restart_the_clock_nearest_to_the_stored_time_decides(long skew, long stored)
    {
        clocks.Report(new NodeId("n1"), new UnixMillis(Time + skew), Quorum(2, 3), TimeSpan.Zero, reached: new(stored));

        Assert.Equal(Time, clocks.Report(new NodeId("n2"), new UnixMillis(Time), Quorum(2, 3), TimeSpan.Zero, reached: new(stored)).Value);
    }

    [Fact]
    public void DL6_one_wrong_clock_of_three_counts_neither_ahead_nor_behind()
    {
        Assert.Equal(ClockResponse.None, Hear(1, Time + Hour, seconds: 0));
        Assert.Equal(Time + 1000, Hear(2, Time + 1000, seconds: 1).Value);
        Assert.Equal(Time + 2000, Hear(3, Time + 2000 - Hour, seconds: 2).Value);
        Assert.Equal(Time + 3000, Hear(1, Time + 3000 + Hour, seconds: 3).Value);
    }

    [Fact]
    public void DL6_clocks_that_were_heard_in_an_older_term_do_not_count()
    {
        Hear(1, Time, seconds: 0);
        Assert.Equal(Time, Hear(2, Time, seconds: 0).Value);
        Assert.Equal(ClockResponse.None, Hear(1, Time + Hour, seconds: 1, term: 2));
        Assert.Equal(Time + Hour, Hear(2, Time + Hour, seconds: 1, term: 2).Value);
    }

    [Fact]
    public void DL6_nodes_without_a_vote_ask_and_are_not_counted()
    {
        Assert.Equal(ClockResponse.None, Hear(4, Time + Hour, seconds: 0));
        Assert.Equal(ClockResponse.None, Hear(1, Time, seconds: 0));
        Hear(2, Time, seconds: 0);
        Assert.Equal(Time, Hear(4, Time + Hour, seconds: 0).Value);
    }

    [Fact]
    public void DL6_a_single_voter_goes_by_its_own_clock() =>
        Assert.Equal(ClockResponse.Own, clocks.Report(new NodeId("n1"), new UnixMillis(Time), Quorum(1, voters: 1), TimeSpan.Zero));

    [Fact]
    public void DL6_a_clock_that_is_far_off_is_corrected_and_goes_on()
    {
        AgreedTime agreed = new();
        Assert.False(agreed.IsKnown);
        ClockResponse.None.ApplyTo(agreed, TimeSpan.Zero);
        Assert.False(agreed.IsKnown);
        Assert.Equal(At(Hour), agreed.Correct(At(Hour), TimeSpan.Zero));

        ClockResponse.Of(new UnixMillis(Time)).ApplyTo(agreed, TimeSpan.FromSeconds(50));
        Assert.Equal(At(10_000), agreed.Correct(At(Hour), TimeSpan.FromSeconds(60)));
        Assert.Equal(At(10_000), agreed.Correct(At(-Hour), TimeSpan.FromSeconds(60)));
        Assert.Equal(At(14_999), agreed.Correct(At(14_999), TimeSpan.FromSeconds(60)));

        ClockResponse.Own.ApplyTo(agreed, TimeSpan.FromSeconds(60));
        Assert.Equal(At(Hour), agreed.Correct(At(Hour), TimeSpan.FromSeconds(60)));

        static UnixMillis At(long millis) => new(Time + millis);
    }

    [Fact]
    public void Heartbeats_carry_clocks_both_ways()
    {
        Heartbeat beat = new(new BrokerEpoch(7), 9, true, new UnixMillis(Time));
        using SharedBuffer sent = beat.Encode();
        Assert.Equal(beat, Heartbeat.Decode(sent.Span).Value);
        ControllerHeartbeatReply answer = new(true, ClockResponse.Own);
        using SharedBuffer answered = answer.Encode();
        Assert.Equal(answer, ControllerHeartbeatReply.Decode(answered.Span).Value);
        sent.Span[18] = 0xFF;
        Assert.Equal(ErrorCode.MalformedRequest, Heartbeat.Decode(sent.Span).Error.Code);
    }

    private ClockResponse Hear(int node, long clock, int seconds, long term = 1) =>
        clocks.Report(new NodeId($"n{node}"), new UnixMillis(clock), Quorum(term, voters: 3), TimeSpan.FromSeconds(seconds));

    private static QuorumStatus Quorum(long term, int voters) =>
        new()
        {
            Sequence = 1,
            Leader = new NodeId("n1"),
            IsLeader = true,
            Term = term,
            CommitIndex = 1,
            AppliedIndex = 1,
            Members =
            [
                .. Enumerable
                    .Range(1, 4)
                    .Select(node => new QuorumMemberStatus(
                        new QuorumMember(new NodeId($"n{node}"), Guid.Empty, "host", 7000),
                        node <= voters ? QuorumRole.Voter : QuorumRole.Learner,
                        null,
                        null,
                        true
                    )),
            ],
        };
}
