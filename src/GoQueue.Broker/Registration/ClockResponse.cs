using GoQueue.Core;

namespace GoQueue.Broker.Registration;

/// <summary>The cluster time in a heartbeat response.</summary>
/// <param name="Value">The Unix time in ms that a majority of voters have reached, or the value of <c>None</c> or <c>Own</c>.</param>
internal readonly record struct ClockResponse(long Value)
{
    /// <summary>A majority of voters has not reported yet.</summary>
    public static readonly ClockResponse None = new(0);

    /// <summary>There is a single voter, so each broker uses its own clock.</summary>
    public static readonly ClockResponse Own = new(-1);

    public static ClockResponse Of(UnixMillis time) => new(time.Value);

    public void ApplyTo(AgreedTime agreed, TimeSpan elapsed)
    {
        if (this == Own)
        {
            agreed.UseLocalClock();
        }
        else if (this != None)
        {
            agreed.Update(new UnixMillis(Value), elapsed);
        }
    }
}
