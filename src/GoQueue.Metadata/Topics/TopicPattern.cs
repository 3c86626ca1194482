using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Matches subscriptions, which contain topic names and patterns in which <c>*</c> matches any characters. A pattern also matches topics
/// created later (docs/internals/rules.md G8). It matches dead-letter topics only if it ends with <c>.dlq</c>, and never finds the log of an SNS topic.
/// </summary>
public static class TopicPattern
{
    private const char Any = '*';

    public static bool IsPattern(string text) => text.Contains(Any, StringComparison.Ordinal);

    /// <summary>Returns null for a valid name or pattern, or else the error.</summary>
    public static Error? Validate(string? text) =>
        text?.Length <= TopicName.MaxLength && IsPattern(text) && TopicName.ValidateQualified(text.Replace(Any, '-')) is null
            ? null
            : TopicName.ValidateQualified(text);

    /// <summary>Returns true if any name or pattern in the subscription matches the topic.</summary>
    public static bool Selects(IReadOnlyList<string> subscription, string topic)
    {
        foreach (string text in subscription)
        {
            if (IsPattern(text) ? Matches(text, topic) : text == topic)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the distinct existing topics that match the subscription.</summary>
    public static IEnumerable<TopicImage> Find(MetadataImage image, IReadOnlyList<string> subscription)
    {
        if (subscription.Any(IsPattern))
        {
            IEnumerable<TopicImage> matching = subscription is [string pattern]
                ? StartingWith(image.Topics, pattern[..pattern.IndexOf(Any, StringComparison.Ordinal)])
                    .Where(topic => Matches(pattern, topic.Name))
                : image.Topics.Where(topic => Selects(subscription, topic.Name));
            return matching.Where(topic => !topic.Settings.IsSnsLog || subscription.Contains(topic.Name));
        }

        return subscription.Select(name => image.TryGetTopic(name, out TopicImage? topic) ? topic : null).OfType<TopicImage>();
    }

    private static IEnumerable<TopicImage> StartingWith(IReadOnlyList<TopicImage> inNameOrder, string prefix)
    {
        int low = 0;
        for (int high = inNameOrder.Count; low < high; )
        {
            int middle = (low + high) / 2;
            if (string.CompareOrdinal(inNameOrder[middle].Name, prefix) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return inNameOrder.Skip(low).TakeWhile(topic => topic.Name.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Matches a pattern. The worst case is the combined length of both strings times the number of wildcards.</summary>
    private static bool Matches(string pattern, string topic)
    {
        if (
            (DeadLetterTopic.IsDeadLetterTopic(topic) && !DeadLetterTopic.IsDeadLetterTopic(pattern))
            || !TenantOf(pattern).SequenceEqual(TenantOf(topic))
        )
        {
            return false;
        }

        int at = 0;
        int star = -1; // The last wildcard seen, and the topic position that it has matched up to.
        int eaten = 0;
        for (int i = 0; i < topic.Length; )
        {
            if (at < pattern.Length && pattern[at] == Any)
            {
                (star, eaten) = (at++, i);
            }
            else if (at < pattern.Length && pattern[at] == topic[i])
            {
                at++;
                i++;
            }
            else if (star >= 0)
            {
                at = star + 1;
                i = ++eaten;
            }
            else
            {
                return false;
            }
        }

        return pattern.AsSpan(at).Trim(Any).IsEmpty;
    }

    /// <summary>Returns the tenant prefix. A wildcard never matches a slash, so a pattern matches only its own tenant's topics.</summary>
    private static ReadOnlySpan<char> TenantOf(string name) => name.AsSpan(0, name.IndexOf(TenantName.Separator) + 1);
}
