using System.Text.RegularExpressions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using Serilog.Core;
using Serilog.Events;

namespace GoQueue.Server.Observability;

/// <summary>
/// Makes log events identify a partition as <c>orders-0</c> instead of <c>{topic id}-0</c>. It runs only for events that are written, so
/// the code that logs needs no topic name. An id that the metadata does not know is left unchanged. Thread-safe.
/// </summary>
internal sealed partial class TopicNameEnricher : ILogEventEnricher
{
    private const string Partition = "Partition";

    /// <summary>Properties whose text can mention a partition. File and directory names are excluded: they must match the disk.</summary>
    private static readonly string[] Properties = [Partition, "Error", "Outcome", "Problem", "Detail"];

    private volatile Func<MetadataImage>? metadata;

    /// <summary>Resolves ids with the current metadata from now on.</summary>
    public void Follow(Func<MetadataImage> current) => metadata = current;

    public void Enrich(LogEvent logEvent, ILogEventPropertyFactory propertyFactory)
    {
        if (metadata is not { } current)
        {
            return;
        }

        foreach (string property in Properties)
        {
            if (
                logEvent.Properties.GetValueOrDefault(property) is not ScalarValue { Value: string text }
                || TopicIdOfPartition().Match(text) is not { Success: true } first
            )
            {
                continue;
            }

            MetadataImage image = current();
            string named = TopicIdOfPartition().Replace(text, id => NameOf(image, id.Value) ?? id.Value);
            logEvent.AddOrUpdateProperty(new LogEventProperty(property, new ScalarValue(named)));
            if (property == Partition)
            {
                // Operators need the id to find the partition's directory.
                logEvent.AddPropertyIfAbsent(new LogEventProperty("TopicId", new ScalarValue(first.Value)));
            }
        }
    }

    private static string? NameOf(MetadataImage image, string text) =>
        !TopicId.TryParse(text, out TopicId id) ? null
        : image.TryGetTopic(id, out TopicImage? topic) ? topic.Name
        : image.DeletedTopics.TryGet(id, out DeletedTopic? deleted) ? deleted.Name
        : null;

    /// <summary>The topic id in the text of a <see cref="TopicPartition"/>, unless that text is part of a path.</summary>
    [GeneratedRegex(@"(?<![\w/\\])[0-9a-f]{32}(?=-[0-9]+\b)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex TopicIdOfPartition();
}
