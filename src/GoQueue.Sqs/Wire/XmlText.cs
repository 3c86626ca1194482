using System.Buffers;
using System.Text.Unicode;

namespace GoQueue.Sqs.Wire;

/// <summary>The characters that XML can represent. SQS restricts all message text to them, in both protocols.</summary>
internal static class XmlText
{
    public const string Allowed = "#x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to #xFFFD | #x10000 to #x10FFFF";

    private static readonly SearchValues<byte> Controls = SearchValues.Create([
        .. Enumerable.Range(0, 32).Where(static c => c is not ('\t' or '\n' or '\r')).Select(static c => (byte)c),
    ]);

    public static bool IsValid(ReadOnlySpan<byte> utf8) =>
        !utf8.ContainsAny(Controls) && Utf8.IsValid(utf8) && utf8.IndexOf("\uFFFE"u8) < 0 && utf8.IndexOf("\uFFFF"u8) < 0;

    public static bool IsValid(string text) => IsValid(System.Text.Encoding.UTF8.GetBytes(text));
}
