using System.Buffers.Text;
using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Redriving;

/// <summary>The parsed headers of a dead-lettered message.</summary>
/// <param name="Reason">Why the message was dead-lettered.</param>
/// <param name="Group">The consumer group that dead-lettered it.</param>
/// <param name="Source">The source topic; null if absent.</param>
/// <param name="SourcePartition">The source partition; -1 if absent.</param>
/// <param name="Redrives">How many times the message has been redriven.</param>
public readonly record struct DeadLetterHeaders(string Reason, string Group, string? Source, int SourcePartition, int Redrives)
{
    /// <summary>The prefix of the headers that the broker adds when dead-lettering.</summary>
    private const string Added = "goqueue-dlq-";

    private const string RedrivesName = "goqueue-redrives";
    internal const string RedrivenFromName = "goqueue-redriven-from";

    /// <summary>The offset of the original message; null if absent.</summary>
    public Offset? SourceOffset { get; private init; }

    public static DeadLetterHeaders Of(in Record deadLetter)
    {
        // topic/partition/offset; the topic may have a tenant prefix
        string[] source = TextOf(deadLetter, "goqueue-dlq-source"u8).Split('/');
        bool isSaid = source.Length >= 3 && int.TryParse(source[^2], NumberStyles.None, CultureInfo.InvariantCulture, out _);
        return new DeadLetterHeaders(
            TextOf(deadLetter, "goqueue-dlq-reason"u8),
            TextOf(deadLetter, "goqueue-dlq-group"u8),
            isSaid ? string.Join('/', source[..^2]) : null,
            isSaid ? int.Parse(source[^2], CultureInfo.InvariantCulture) : -1,
            deadLetter.Headers.TryGetLast("goqueue-redrives"u8, out RecordHeaderView redrives)
            && Utf8Parser.TryParse(redrives.Value, out int count, out _)
                ? Math.Max(0, count)
                : 0
        )
        {
            SourceOffset =
                isSaid && long.TryParse(source[^1], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
                    ? new Offset(offset)
                    : null,
        };
    }

    /// <summary>Returns the number of failed attempts, or 0 if the message does not state it.</summary>
    public static int AttemptsOf(in Record deadLetter) =>
        int.TryParse(TextOf(deadLetter, "goqueue-dlq-attempts"u8), NumberStyles.None, CultureInfo.InvariantCulture, out int attempts)
            ? attempts
            : 0;

    /// <summary>Returns the headers for the redriven message: removes the dead-letter headers and increments the redrive count.</summary>
    /// <param name="place">The dead-lettered message as topic/partition/offset, which links both messages into one trace.</param>
    /// <param name="targetGroup">The only group that receives the message; null for all groups.</param>
    public RecordHeader[] ToSend(in Record deadLetter, string place, string? targetGroup)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in deadLetter.Headers)
        {
            string name = Encoding.UTF8.GetString(header.Key);
            if (
                !name.StartsWith(Added, StringComparison.Ordinal)
                && name is not (RedrivesName or RedrivenFromName or TargetedBatch.GroupHeader)
            )
            {
                headers.Add(new RecordHeader(name, header.Value.ToArray(), header.ValueIsNull));
            }
        }

        if (targetGroup is not null)
        {
            headers.Add(RecordHeader.OfText(TargetedBatch.GroupHeader, targetGroup));
        }

        return
        [
            .. headers,
            RecordHeader.OfText(RedrivesName, (Redrives + 1).ToString(CultureInfo.InvariantCulture)),
            RecordHeader.OfText(RedrivenFromName, place),
        ];
    }

    private static string TextOf(in Record deadLetter, ReadOnlySpan<byte> name) =>
        deadLetter.Headers.TryGetLast(name, out RecordHeaderView header) ? Encoding.UTF8.GetString(header.Value) : string.Empty;
}
