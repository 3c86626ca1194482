using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Output;

/// <summary>Reports the partitions that a list or count omits.</summary>
internal static class PartialOutput
{
    /// <summary>Returns the unavailable partitions, or none if that is every partition. A request for those then reports the error.</summary>
    public static UnavailablePartition[] Omitted(TopicDescription topic, Func<PartitionDescription, bool> isUnavailable) =>
        topic.Partitions.All(isUnavailable)
            ? []
            :
            [
                .. topic
                    .Partitions.Where(isUnavailable)
                    .Select(one => new UnavailablePartition { Topic = topic.Name, Partition = one.Index }),
            ];

    /// <summary>Returns the topic with only the other partitions.</summary>
    public static TopicDescription Without(this TopicDescription topic, UnavailablePartition[] offline) =>
        topic with
        {
            Partitions = [.. topic.Partitions.ExceptBy(offline.Select(static one => one.Partition), static one => one.Index)],
        };

    /// <summary>Adds the field <c>unavailable</c> unless the result is complete.</summary>
    public static JsonObject With(this JsonObject document, IReadOnlyList<UnavailablePartition> unavailable)
    {
        if (unavailable.Count > 0)
        {
            document["unavailable"] = new JsonArray([
                .. unavailable.Select(static one => new JsonObject { ["topic"] = one.Topic, ["partition"] = one.Partition }),
            ]);
        }

        return document;
    }

    /// <summary>Names the partitions, and returns the command's exit code.</summary>
    public static ExitCode Report(this Notices notices, IReadOnlyList<UnavailablePartition> unavailable)
    {
        foreach (IGrouping<string, int> topic in unavailable.GroupBy(static one => one.Topic, static one => one.Partition))
        {
            notices.Info($"the result omits unavailable partitions of topic {topic.Key}: {string.Join(", ", topic)}");
        }

        return unavailable.Count == 0 ? ExitCode.Ok : ExitCode.PartlyDone;
    }
}
