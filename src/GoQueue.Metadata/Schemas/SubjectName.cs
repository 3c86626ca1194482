using GoQueue.Core;

namespace GoQueue.Metadata.Schemas;

/// <summary>Validates subject names, which are arbitrary case-sensitive text. A slash is an ordinary character.</summary>
public static class SubjectName
{
    public const int MaxLength = 400;

    /// <summary>The prefix of context names in other schema registries.</summary>
    private const string ContextMark = ":.";

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public static Error? Validate(string name) =>
        name.Length is 0 or > MaxLength
            ? new Error(ErrorCode.InvalidSubject, $"a subject name must have 1 to {MaxLength} characters, not {name.Length}")
        : name.Any(char.IsControl) || !IsText(name)
            ? new Error(ErrorCode.InvalidSubject, "the subject name contains a control character or an unpaired surrogate")
        : name.StartsWith(ContextMark, StringComparison.Ordinal)
            ? new Error(
                ErrorCode.InvalidSubject,
                $"subject '{name}' specifies a context, but this registry supports only the default context: omit the part between the "
                    + "colons"
            )
        : null;

    /// <summary>Returns true if the text has no unpaired surrogate and therefore round-trips through UTF-8.</summary>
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
