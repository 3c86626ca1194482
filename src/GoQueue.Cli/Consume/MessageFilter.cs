using System.Text;
using GoQueue.Cli.Messages;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Consume;

/// <summary>Selects the messages that have the given key and all the given headers.</summary>
/// <param name="key">The required key; null matches any key.</param>
/// <param name="headers">Names, or names with a value as <c>NAME=VALUE</c>.</param>
internal sealed class MessageFilter(string? key, IReadOnlyList<string> headers)
{
    private readonly byte[]? key = key is null ? null : Encoding.UTF8.GetBytes(key);
    private readonly (string Name, byte[]? Value)[] headers = [.. headers.Select(Parse)];

    /// <summary>Whether the filter needs the message headers.</summary>
    public bool HasHeaders => headers.Length > 0;

    public bool Matches(in PrintedMessage message)
    {
        if (key is not null && (message.KeyIsNull || !message.Key.SequenceEqual(key)))
        {
            return false;
        }

        foreach ((string name, byte[]? value) in headers)
        {
            if (
                !message.Headers.Any(header =>
                    header.Key == name && (value is null || (!header.ValueIsNull && header.Value.Span.SequenceEqual(value)))
                )
            )
            {
                return false;
            }
        }

        return true;
    }

    private static (string Name, byte[]? Value) Parse(string text)
    {
        int equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 ? (text, null) : (text[..equals], Encoding.UTF8.GetBytes(text[(equals + 1)..]));
    }
}
