using GoQueue.Core;

namespace GoQueue.Broker.Registration;

/// <summary>The cluster time in a heartbeat response.</summary>
/// <param name="Value">The Unix time in ms that a majority of voters have reached, or the value of <c>None</c> or <c>Own</c>.</param>
internal readonly record struct ClockAnswer(long Value)
{
    /// <summary>A majority of voters has not reported yet.</summary>
    public static readonly ClockAnswer None = new(0);

    /// <summary>There is a single voter, so each broker uses its own clock.</summary>
    public static readonly ClockAnswer Own = new(-1);

    public static ClockAnswer Of(UnixMillis time) => new(time.Value);

    public void TellTo(AgreedTime agreed, TimeSpan elapsed)
    {
        if (this == Own)
        {
            agreed.GoByOwn();
        }
        else if (this != None)
        {
            agreed.Hear(new UnixMillis(Value), elapsed);
        }
    }
}
