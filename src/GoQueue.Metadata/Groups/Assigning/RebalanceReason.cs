using System.Globalization;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>Builds a human-readable reason for a rebalance. It is empty if the step only completes an earlier rebalance.</summary>
internal static class RebalanceReason
{
    public static string Of(GroupImage group, MembershipChange change, IReadOnlyList<TopicImage> topics)
    {
        List<string> reasons = [];
        int[] gone = [.. change.Left.Keys.Where(number => !change.Successors.ContainsKey(number)).Order()];
        int returned = change.Successors.Count;
        int joined = change.Joined.Count - returned;
        Add(
            reasons,
            joined,
            () => $"member {change.Joined.First(member => !change.Successors.Values.Contains(member.Id.Number)).Id} joined",
            "members joined"
        );
        Add(
            reasons,
            returned,
            () => $"static member {change.Joined.First(member => change.Successors.Values.Contains(member.Id.Number)).InstanceId} returned",
            "static members returned"
        );
        Add(
            reasons,
            gone.Length,
            () => $"member {new MemberId(group.Id, gone[0])} {change.Left[gone[0]]}",
            "members left or their sessions timed out"
        );
        if (reasons.Count == 0)
        {
            reasons.AddRange(topics.Select(topic => OfTopic(group, topic)).OfType<string>().Take(1));
            reasons.AddRange(
                group
                    .Topics.Where(known => topics.All(topic => topic.Id != known.Id))
                    .Select(topic => $"topic {topic.Name} was deleted")
                    .Take(1)
            );
        }

        string sentence = string.Join(", ", reasons);
        return sentence.Length <= RebalanceGroupCommand.MaxReasonLength ? sentence : sentence[..RebalanceGroupCommand.MaxReasonLength];
    }

    private static void Add(List<string> reasons, int count, Func<string> one, string many)
    {
        if (count > 0)
        {
            reasons.Add(count == 1 ? one() : string.Create(CultureInfo.InvariantCulture, $"{count} {many}"));
        }
    }

    private static string? OfTopic(GroupImage group, TopicImage topic)
    {
        int known = group.FindTopic(topic.Id)?.Partitions.Count ?? 0;
        int now = topic.Partitions.Count;
        return known == now ? null
            : known == 0 ? $"topic {topic.Name} was created"
            : known == now - 1 ? string.Create(CultureInfo.InvariantCulture, $"topic {topic.Name} got partition {known}")
            : string.Create(CultureInfo.InvariantCulture, $"topic {topic.Name} got partitions {known} to {now - 1}");
    }
}
