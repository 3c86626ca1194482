namespace GoQueue.Broker.Delivery.Activity;

/// <summary>The period over which rates and activity are measured.</summary>
internal static class ActivityWindow
{
    public const int StepsPerWindow = 6;

    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan Window = Step * StepsPerWindow;
}
