using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>One membership in the exclusive group, from joining to its end, as its client sees it.</summary>
internal sealed class MemberView(string id)
{
    public string Id { get; } = id;

    /// <summary>The newest epoch it was told.</summary>
    public int Epoch { get; set; }

    /// <summary>The newest assignment it was told.</summary>
    public IReadOnlyList<TopicPartition> Told { get; set; } = [];

    /// <summary>What it reads, with the offset behind the last message that came; null before the first.</summary>
    public SortedDictionary<TopicPartition, Offset?> Held { get; } = [];

    /// <summary>Of these, what it is to give back.</summary>
    public HashSet<TopicPartition> Revoked { get; } = [];

    /// <summary>Of these, what it has messages of in its hands: they are not given back before it is done with them.</summary>
    public HashSet<TopicPartition> InWork { get; } = [];

    /// <summary>When a node last answered it, by its own clock.</summary>
    public required TimeSpan HeardAt { get; set; }

    /// <summary>Heartbeats that were answered.</summary>
    public int Beats { get; set; }

    /// <summary>As the last answer said it.</summary>
    public ReceivedDeliveries Received { get; set; } = ReceivedDeliveries.Nothing;

    /// <summary>It left, died, or heard that it is no member any more.</summary>
    public bool IsOver { get; set; }

    /// <summary>The highest positions whose commits were not answered: they may take effect at any time.</summary>
    public Dictionary<TopicPartition, Offset> Unsure { get; } = [];

    /// <summary>Whether a message is to be the next one after those that came.</summary>
    public bool GoesOn(TopicPartition partition, Offset message) =>
        Held.GetValueOrDefault(partition) is { } next
        && next <= message
        && !(Unsure.TryGetValue(partition, out Offset unsure) && unsure > next);

    public override string ToString() =>
        $"{Id} e{Epoch} [{string.Join(' ', Held.Keys.Select(held => $"{held}{(Revoked.Contains(held) ? "-" : "")}{(InWork.Contains(held) ? "*" : "")}"))}]";
}
