using GoQueue.Core;

namespace GoQueue.Metadata.Schemas;

/// <summary>Subjects are named by any text; case counts, and a slash is a character like others.</summary>
public static class SubjectName
{
    public const int MaxLength = 400;

    /// <summary>What the names of contexts begin with in other registries.</summary>
    private const string ContextMark = ":.";

    /// <summary>Null for a name that a subject can have.</summary>
    public static Error? Validate(string name) =>
        name.Length is 0 or > MaxLength ? new Error(ErrorCode.InvalidSubject,
            $"a subject name must have 1 to {MaxLength} characters, not {name.Length}")
        : name.Any(char.IsControl) || !IsText(name) ? new Error(ErrorCode.InvalidSubject,
            "the subject name contains a control character or an unpaired surrogate")
        : name.StartsWith(ContextMark, StringComparison.Ordinal) ? new Error(ErrorCode.InvalidSubject,
            $"subject '{name}' specifies a context, but this registry supports only the default context: omit the part between the "
            + "colons")
        : null;

    /// <summary>Whether it survives UTF-8: it has no half of a surrogate pair.</summary>
    internal static bool IsText(string text)
    {
        for (int i = 0; i < text.Length; i++)
        {
            if (char.IsSurrogate(text[i]) && (i + 1 >= text.Length || !char.IsSurrogatePair(text[i], text[++i])))
            {
                return false;
            }
        }

        return true;
    }
}
