using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Validates topic names: 1 to 249 characters from <c>[A-Za-z0-9._-]</c>, except <c>.</c> and <c>..</c>. Two names must differ by more than
/// case.
/// </summary>
public static class TopicName
{
    public const int MaxLength = 249;

    /// <summary>The limit for the name of a dead-letter topic, and of the group that redrives it. Their suffix does not count.</summary>
    public const int MaxStoredLength = MaxLength + 4;

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public static Error? Validate(string? name) =>
        CheckName(name, "topic") is { } fault ? new Error(ErrorCode.InvalidTopicName, fault) : null;

    /// <summary>
    /// Validates a name that may have a tenant prefix, as stored in the metadata log. The length limit includes the prefix.
    /// </summary>
    public static Error? ValidateQualified(string? name) =>
        Validate(name is not null && name.Length <= MaxLengthOf(name) ? TenantName.Unqualified(name) : name);

    /// <summary>
    /// Rejects the names of Kafka's internal topics for a new topic, because Kafka tools would read it as cluster state. Existing topics with
    /// such a name remain valid.
    /// </summary>
    public static Error? CheckReserved(string name) =>
        TenantName.Unqualified(name)
            is "__consumer_offsets"
                or "__transaction_state"
                or "__share_group_state"
                or "__cluster_metadata"
                or "__remote_log_metadata"
            ? new Error(ErrorCode.InvalidTopicName, $"'{name}' is reserved, because it is the name of an internal topic of Kafka")
            : null;

    internal static int MaxLengthOf(string name) => DeadLetterTopic.IsDeadLetterTopic(name) ? MaxStoredLength : MaxLength;

    /// <summary>Returns null if a name follows the rules for topic names, or else the reason.</summary>
    /// <param name="kind">The kind of name, for the error message.</param>
    internal static string? CheckName(string? name, string kind)
    {
        if (string.IsNullOrEmpty(name))
        {
            return $"the {kind} name is empty";
        }

        if (name.Length > (kind is "topic" or "group" ? MaxLengthOf(name) : MaxLength))
        {
            return $"the {kind} name has {name.Length} characters, at most {MaxLength} are allowed";
        }

        if (name is "." or "..")
        {
            return $"'.' and '..' are not valid {kind} names";
        }

        for (int i = 0; i < name.Length; i++)
        {
            char c = name[i];
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
            {
                return $"character U+{(int)c:X4} at position {i} is not allowed; use A-Z a-z 0-9 . _ -";
            }
        }

        return null;
    }
}
