using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// Validates group names and instance ids, which follow the rules for topic names. Two group names must differ by more than case.
/// A group name can also be an <see cref="EscapedGroupName"/>.
/// </summary>
public static class GroupName
{
    public const int MaxLength = TopicName.MaxLength;

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public static Error? Validate(string? name) =>
        TopicName.CheckName(name, "group") is { } fault && !EscapedGroupName.IsValid(name ?? string.Empty)
            ? new Error(ErrorCode.InvalidGroupName, fault)
            : null;

    /// <summary>Validates a group name that may have a tenant prefix.</summary>
    public static Error? ValidateQualified(string? name) =>
        Validate(
            name is not null && (name.Length <= TopicName.MaxLengthOf(name) || EscapedGroupName.IsEscaped(name))
                ? TenantName.Unqualified(name)
                : name
        );

    /// <summary>Returns the error message for a name that differs only in case from an existing group's, which it does not reveal.</summary>
    internal static string OtherCase(string name) =>
        $"{name} cannot be used, because a group's name differs from it only in case; use that name or a clearly different one";

    /// <summary>Validates the instance id of a static member.</summary>
    public static Error? ValidateInstance(string? id) =>
        TopicName.CheckName(id, "instance") is { } fault ? new Error(ErrorCode.InvalidArgument, fault) : null;
}
