using GoQueue.Core;

namespace GoQueue.Metadata.Cluster;

/// <summary>Validates cluster and node ids: 1 to 64 characters from <c>[A-Za-z0-9._-]</c>.</summary>
public static class ClusterName
{
    public const int MaxLength = 64;

    /// <summary>Returns null if the id is valid, or else the error.</summary>
    /// <param name="what">The kind of id, for the error message: "cluster id", "node id".</param>
    public static Error? Validate(string? id, string what)
    {
        if (string.IsNullOrEmpty(id) || id.Length > MaxLength)
        {
            return new Error(ErrorCode.InvalidArgument, $"a {what} must have 1 to {MaxLength} characters, not {id?.Length ?? 0}");
        }

        foreach (char c in id)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
            {
                return new Error(ErrorCode.InvalidArgument, $"character U+{(int)c:X4} is not allowed in a {what}; use A-Z a-z 0-9 . _ -");
            }
        }

        return null;
    }
}
