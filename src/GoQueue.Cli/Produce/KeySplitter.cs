using System.Text;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Produce;

/// <summary>Where keys come from: one for all messages, or the part of each message before a separator.</summary>
internal sealed class KeySplitter
{
    // Not byte[]: converting a null array to ReadOnlyMemory yields an empty key.
    private readonly ReadOnlyMemory<byte>? key;
    private readonly byte[]? separator;
    private readonly bool tombstone;

    /// <param name="key">The key of every message; null: none, or cut off by <paramref name="separator"/>.</param>
    /// <param name="separator">The separator between key and value; <c>\t</c> is a tab.</param>
    /// <param name="tombstone">Send no value, only the key.</param>
    public KeySplitter(string? key, string? separator, bool tombstone)
    {
        this.key = key is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(key);
        this.separator = separator is null ? null : Encoding.UTF8.GetBytes(separator.Replace("\\t", "\t", StringComparison.Ordinal));
        this.tombstone = tombstone;
    }

    /// <summary>
    /// Returns whether to skip a line. With a key separator, blank lines are skipped, because editors and spreadsheets often add them.
    /// </summary>
    public bool LeavesOut(ReadOnlySpan<byte> line) => separator is not null && line.Trim(" \t"u8).IsEmpty;

    /// <param name="text">Key and value, or the value alone.</param>
    /// <param name="origin">The input location, formatted only for errors.</param>
    /// <exception cref="CommandFailure">The separator is not in the text.</exception>
    public OutgoingMessage Split<TOrigin>(ReadOnlyMemory<byte> text, TOrigin origin)
    {
        if (separator is null)
        {
            return new OutgoingMessage(key, ValueOf(text));
        }

        int at = text.Span.IndexOf(separator);
        return at >= 0
            ? new OutgoingMessage(text[..at], ValueOf(text[(at + separator.Length)..]))
            : throw CommandFailure.Refused(
                $"{origin} has no key: it does not contain the separator '{Encoding.UTF8.GetString(separator)}'",
                "correct the input, or omit --key-separator to send whole lines without a key"
            );
    }

    private ReadOnlyMemory<byte>? ValueOf(ReadOnlyMemory<byte> text) => tombstone ? (ReadOnlyMemory<byte>?)null : text;
}
