using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace GoQueue.Cli.Texts;

/// <summary>
/// Names of text encodings as people write them: <c>utf8</c>, <c>UTF-16</c>, <c>latin1</c>, <c>windows-1252</c>, <c>cp1252</c>,
/// <c>1252</c>.
/// </summary>
internal static class EncodingText
{
    public const string Expected = "the name of a text encoding, such as utf-8, utf-16, windows-1252 or latin1";

    /// <summary>A UTF-8 encoding that throws on invalid bytes.</summary>
    public static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    static EncodingText() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    public static bool TryParse(string text, [NotNullWhen(true)] out Encoding? encoding)
    {
        string name = text.Trim().ToLowerInvariant().Replace('_', '-');
        name = name switch
        {
            "utf8" => "utf-8",
            "utf16" or "unicode" => "utf-16",
            "ansi" => "windows-1252",
            _ when name.StartsWith("cp", StringComparison.Ordinal) => name[2..],
            _ => name,
        };
        try
        {
            Encoding found = int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int page)
                ? Encoding.GetEncoding(page)
                : Encoding.GetEncoding(name);
            encoding = Strict(found);
            return true;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            encoding = null;
            return false;
        }
    }

    /// <summary>The same encoding, which throws on bytes that mean nothing in it instead of replacing them.</summary>
    public static Encoding Strict(Encoding encoding) =>
        Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
}
