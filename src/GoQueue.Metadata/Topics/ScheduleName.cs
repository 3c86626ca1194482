using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Validates schedule names, which follow the rules for topic names.</summary>
public static class ScheduleName
{
    public const int MaxLength = TopicName.MaxLength;

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public static Error? Validate(string? name) =>
        TopicName.CheckName(name, "schedule") is { } fault ? new Error(ErrorCode.InvalidArgument, fault) : null;
}
