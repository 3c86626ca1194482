namespace GoQueue.Metadata.Topics;

/// <summary>Treats a <see cref="CleanupPolicy"/> as the set of mechanisms that it enables.</summary>
public static class CleanupPolicies
{
    public static bool Compacts(this CleanupPolicy policy) => policy is CleanupPolicy.Compact or CleanupPolicy.CompactDelete;

    public static bool Deletes(this CleanupPolicy policy) => policy is CleanupPolicy.Delete or CleanupPolicy.CompactDelete;

    /// <summary>Parses Kafka's list syntax, such as <c>compact,delete</c>. Returns null if an item is unknown.</summary>
    public static CleanupPolicy? ParseList(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return CleanupPolicy.None;
        }

        string[] items = text.Split(',', StringSplitOptions.TrimEntries);
        return Array.Exists(items, static item => item is not ("compact" or "delete")) ? null
            : !items.Contains("compact") ? CleanupPolicy.Delete
            : items.Contains("delete") ? CleanupPolicy.CompactDelete
            : CleanupPolicy.Compact;
    }
}
