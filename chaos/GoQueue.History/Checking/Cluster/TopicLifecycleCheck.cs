using GoQueue.History.Events;

namespace GoQueue.History.Checking.Cluster;

/// <summary>M6: a deleted topic never reappears with its old ID, and a topic never disappears without being deleted.</summary>
internal sealed class TopicLifecycleCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<string, (string Id, long Event)> current = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> deletionAsked = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<(string Id, long Event)>> incarnations = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> dead = new(StringComparer.Ordinal);

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation is { Operation: Operation.Delete, Value: TopicValue topic })
        {
            deletionAsked.TryAdd(topic.Topic, invocation.Index);
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is not { Type: EventType.Ok, Value: TopicValue topic })
        {
            return;
        }

        if (outcome.Operation == Operation.Create && topic.Id is { } id)
        {
            current[topic.Topic] = (id, outcome.Index);
            if (!incarnations.TryGetValue(topic.Topic, out List<(string Id, long Event)>? known))
            {
                incarnations.Add(topic.Topic, known = []);
            }

            known.Add((id, outcome.Index));
        }
        else if (outcome.Operation == Operation.Delete)
        {
            Died(topic, invocation.Index, outcome.Index);
        }
    }

    /// <summary>
    /// Marks topic IDs as deleted. Deletion is by name, and the response may omit the ID. Every topic of that name whose creation completed
    /// before the request is gone: it is either the deleted topic or a predecessor.
    /// </summary>
    private void Died(TopicValue topic, long asked, long answered)
    {
        if (topic.Id is { } gone)
        {
            dead.TryAdd(gone, answered);
        }

        foreach ((string id, long created) in incarnations.GetValueOrDefault(topic.Topic) ?? [])
        {
            if (created < asked)
            {
                dead.TryAdd(id, answered);
            }
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        if (seen is not { Type: EventType.Ok, Value: TopicsValue { IsCurrent: true } topics })
        {
            return;
        }

        foreach (TopicEntry topic in topics.Topics)
        {
            if (dead.TryGetValue(topic.Id, out long deletion))
            {
                Report("M6", $"topic {topic.Name} ({topic.Id}) exists although it was deleted", [deletion, seen.Index]);
            }
        }

        HashSet<string> there = [.. topics.Topics.Select(static topic => topic.Id)];
        foreach ((string name, (string id, long created)) in current)
        {
            if (!deletionAsked.ContainsKey(name) && !there.Contains(id))
            {
                Report("M6", $"topic {name} ({id}) is missing although no client deleted it", [created, seen.Index]);
            }
        }

        foreach (TopicEntry topic in topics.Topics)
        {
            current.TryAdd(topic.Name, (topic.Id, seen.Index)); // created outside the history
        }
    }
}
