using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Topics;

/// <summary>The rule for names: 1 to 249 of <c>[A-Za-z0-9._-]</c>, not <c>.</c> or <c>..</c>. Names that differ only in case may not exist together.</summary>
public static class TopicName
{
    public const int MaxLength = 249;

    /// <summary>Null when the name is fine, else the refusal.</summary>
    public static Error? Validate(string? name) => FindFault(name, "topic") is { } fault ? new Error(ErrorCode.InvalidTopicName, fault) : null;

    /// <summary>The same for a name that may have its tenant before it, as the metadata log has them. Together they are no longer than a name alone.</summary>
    public static Error? ValidateQualified(string? name) => Validate(name?.Length <= MaxLength ? TenantName.Own(name) : name);

    /// <summary>What is wrong with a name that follows this rule, or null.</summary>
    /// <param name="kind">What is named, for the sentence.</param>
    internal static string? FindFault(string? name, string kind)
    {
        if (string.IsNullOrEmpty(name))
        {
            return $"the {kind} name is empty";
        }

        if (name.Length > MaxLength)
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
