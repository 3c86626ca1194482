namespace GoQueue.Core;

/// <summary>The warning about topics without a second replica, which the broker and the CLI share.</summary>
internal static class SingleCopyText
{
    private const int MaxNames = 10;

    /// <summary>Returns null if there is no topic.</summary>
    public static string? Of(IReadOnlyCollection<string> topics)
    {
        string names = string.Join(", ", topics.Take(MaxNames)) + (topics.Count > MaxNames ? $" and {topics.Count - MaxNames} more" : null);
        return topics.Count == 0
            ? null
            : $"{(topics.Count == 1 ? $"topic {names} has" : $"topics {names} have")} only one replica, so a stopped node makes messages "
                + "unavailable and a lost disk loses them: run `goqueue topic alter TOPIC --replication-factor 3`";
    }
}
