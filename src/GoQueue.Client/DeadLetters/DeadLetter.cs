using System.Globalization;
using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>
/// A message that a consumer group dead-lettered, as stored in the dead-letter topic. It has the key, value and headers of the original.
/// </summary>
public sealed class DeadLetter
{
    /// <summary>The header that counts a message's redrives.</summary>
    internal const string RedrivesHeader = "goqueue-redrives";

    /// <summary>Parses the dead-letter headers of a message.</summary>
    /// <param name="message">A message from a dead-letter topic.</param>
    public DeadLetter(ConsumedMessage message)
    {
        Message = message;
        Reason = Header("goqueue-dlq-reason");
        Group = Header("goqueue-dlq-group");
        Attempts = Number(Header("goqueue-dlq-attempts"));
        Redrives = Number(Header(RedrivesHeader));
        string[] source = Header("goqueue-dlq-source")?.Split('/') ?? []; // topic/partition/offset
        if (
            source.Length == 3
            && int.TryParse(source[1], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && long.TryParse(source[2], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
        )
        {
            Source = new PartitionName(source[0], partition);
            SourceOffset = offset;
        }
    }

    /// <summary>The dead-lettered message, with its partition and offset in the dead-letter topic.</summary>
    public ConsumedMessage Message { get; }

    /// <summary>Why the message was dead-lettered, or null if no reason was recorded.</summary>
    public string? Reason { get; }

    /// <summary>The group that dead-lettered the message.</summary>
    public string? Group { get; }

    /// <summary>The number of delivery attempts.</summary>
    public int Attempts { get; }

    /// <summary>How many times the message has been redriven before.</summary>
    public int Redrives { get; }

    /// <summary>The original topic and partition, or null if they were not recorded.</summary>
    public PartitionName? Source { get; }

    /// <summary>The original offset, or -1 if it was not recorded.</summary>
    public long SourceOffset { get; } = -1;

    private static int Number(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0;

    private string? Header(string name)
    {
        RecordHeader found = Message.Headers.LastOrDefault(header => header.Key == name);
        return found.Key is null ? null : Encoding.UTF8.GetString(found.Value.Span);
    }
}
