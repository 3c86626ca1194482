using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Controller;

/// <summary>
/// Tracks the clocks that brokers report to the controller and computes the time that a majority of voters agree on. Guarded by the owner's
/// lock.
/// </summary>
internal sealed class VoterClocks
{
    private readonly Dictionary<NodeId, long> ahead = []; // offset from the controller's monotonic clock, in ms
    private long term = -1;

    /// <param name="from">The reporting broker.</param>
    /// <param name="clock">The time that the broker reported.</param>
    /// <param name="quorum">A new term discards earlier reports, which may predate a suspend of this machine.</param>
    /// <param name="elapsed">The current monotonic time.</param>
    /// <param name="previous">The agreed time as this node knows it. It decides between clocks that disagree while a voter is absent.</param>
    /// <param name="reached">The agreed time before a restart. It replaces the previous time if some clock has reached it.</param>
    public ClockResponse Report(
        NodeId from,
        UnixMillis clock,
        QuorumStatus quorum,
        TimeSpan elapsed,
        UnixMillis? previous = null,
        UnixMillis reached = default
    )
    {
        if (quorum.Term != term)
        {
            term = quorum.Term;
            ahead.Clear();
        }

        long now = (long)elapsed.TotalMilliseconds;
        ahead[from] = clock.Value - now;
        NodeId[] voters =
        [
            .. quorum.Members.Where(static member => member.Role == QuorumRole.Voter).Select(static member => member.Member.Node),
        ];
        long[] known = [.. voters.Where(ahead.ContainsKey).Select(voter => ahead[voter]).OrderDescending()];
        int most = (voters.Length / 2) + 1;
        if (known.Length >= most)
        {
            long reference = previous?.Value ?? (known[0] + now >= reached.Value - AgreedTime.MaxSkewMillis ? reached.Value : 0);
            long nearest = known.MinBy(offset => Math.Abs(offset + now - reference));
            known = [.. known.Concat(Enumerable.Repeat(nearest, (voters.Length | 1) - known.Length)).OrderDescending()];
        }

        return voters.Length == 1 ? ClockResponse.Own
            : known.Length < most ? ClockResponse.None
            : ClockResponse.Of(new UnixMillis(Math.Max(1, known[most - 1] + now)));
    }
}
