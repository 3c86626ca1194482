namespace GoQueue.Core.Text;

/// <summary>Limits texts that clients supply and that the broker stores.</summary>
public static class BoundedText
{
    /// <summary>Returns at most this many characters, without splitting a surrogate pair.</summary>
    public static string Cut(string text, int maxLength)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= maxLength ? text : text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)];
    }
}
