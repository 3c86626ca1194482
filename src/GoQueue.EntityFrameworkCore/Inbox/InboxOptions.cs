namespace GoQueue.EntityFrameworkCore;

/// <summary>Options of the inbox of one context.</summary>
public sealed class InboxOptions
{
    /// <summary>How long the inbox remembers a message. A later redelivery is processed again. Default 7 days; 1 s to 10 years.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(7);

    internal bool CoversAllGroups { get; set; }

    internal HashSet<string> Groups { get; } = new(StringComparer.Ordinal);

    internal bool Covers(string group) => CoversAllGroups || Groups.Contains(group);
}
