using GoQueue.Broker.Delivery.Operations;

namespace GoQueue.Broker.Tests.Model;

/// <summary>The reference model of one topic and its groups. It has no partitions, offsets or storage. Time advances in ticks.</summary>
internal sealed class TopicModel(bool isCompacted)
{
    public static readonly string[] Groups = ["billing", "mail"];

    private readonly Dictionary<string, ModelMessage> latest = [];

    public int Tick { get; private set; }

    public bool EnforcesSchema { get; set; }

    /// <summary>The messages that each group has not settled.</summary>
    public List<(string Group, ModelMessage Message)> Backlog { get; } = [];

    public List<(string Group, ModelMessage Message)> DeadLetters { get; } = [];

    public List<(int DueAt, ModelMessage Message)> Delayed { get; } = [];

    /// <summary>The pending delayed messages that one group has cancelled.</summary>
    public HashSet<(string Group, int Number)> Skipped { get; } = [];

    public bool Accepts(ModelMessage message) => !EnforcesSchema || message.MatchesSchema || message.IsTombstone;

    /// <summary>Whether compaction may have removed the message.</summary>
    public bool IsOverwritten(ModelMessage message) => isCompacted && message.Key is { } key && !ReferenceEquals(latest[key], message);

    public void Publish(ModelMessage message)
    {
        Backlog.AddRange(Groups.Select(group => (group, message)));
        if (message.Key is { } key)
        {
            latest[key] = message;
        }
    }

    public void Schedule(ModelMessage message, int dueAt)
    {
        Cancel(message.ScheduleKey!);
        Delayed.Add((dueAt, message));
    }

    public bool Cancel(string scheduleKey) => Delayed.RemoveAll(one => one.Message.ScheduleKey == scheduleKey) > 0;

    public void AdvanceTime()
    {
        Tick++;
        Delayed.FindAll(one => one.DueAt <= Tick).ForEach(one => Publish(one.Message));
        Backlog.RemoveAll(one => Skipped.Remove((one.Group, one.Message.Number)));
        Delayed.RemoveAll(one => one.DueAt <= Tick);
        Backlog.RemoveAll(one => one.Message.ExpiresAt <= Tick);
    }

    public (long Sent, long Failed, long Superseded) Redrive(bool allGroups)
    {
        (long sent, long failed, long superseded) = (0, 0, 0);
        foreach ((string group, ModelMessage message) in DeadLetters.ToArray())
        {
            ModelMessage? current = isCompacted && message.Key is { } key ? latest[key] : null;
            if (current is not null && (current.Value != message.Value || current.ExpiresAt <= Tick))
            {
                superseded++;
            }
            else if (!Accepts(message))
            {
                failed++;
            }
            else
            {
                sent++;
                DeadLetters.Remove((group, message));
                ModelMessage copy = current?.Number == message.Number ? current : message with { ExpiresAt = null };
                if (allGroups)
                {
                    Publish(copy with { });
                }
                else
                {
                    Backlog.Add((group, copy));
                }
            }
        }

        return (sent, failed, superseded);
    }
}
