namespace GoQueue.Server.Peers.Links;

/// <summary>Limits each distinct log message to once per minute, so that a retrying peer cannot flood the log.</summary>
internal sealed class OncePerMinute(TimeProvider time)
{
    private const int MaxRemembered = 256;
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, long> loggedAt = new(StringComparer.Ordinal);

    public bool ShouldLog(string what)
    {
        long now = time.GetTimestamp();
        lock (gate)
        {
            if (loggedAt.TryGetValue(what, out long before) && time.GetElapsedTime(before, now) < Quiet)
            {
                return false;
            }

            if (loggedAt.Count >= MaxRemembered)
            {
                loggedAt.Clear();
            }

            loggedAt[what] = now;
            return true;
        }
    }
}
