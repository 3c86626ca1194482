using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Keeps an outage from draining a partition into its dead letters: when so many messages in a row came to their last attempt and not one was acknowledged, it is not the
/// messages. Further ones are tried again, at the longest pause, until something works.
/// </summary>
internal sealed class Outage
{
    /// <summary>Dead letters in a row without one acknowledgement.</summary>
    public const int Threshold = 1000;

    /// <summary>Why a message is not among the dead letters yet.</summary>
    public static readonly Error Refusal = new(ErrorCode.Overloaded,
        "every delivery is failing: dead-lettering is suspended until a message is acknowledged");

    private long ended;

    /// <summary>Something was acknowledged.</summary>
    public void Worked() => Volatile.Write(ref ended, 0);

    /// <summary>Whether messages at their last attempt may end as dead letters.</summary>
    public bool MayEnd(int messages) => Interlocked.Add(ref ended, messages) <= Threshold;
}
