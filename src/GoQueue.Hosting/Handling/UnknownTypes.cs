using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>
/// Decides whether a message of an unknown type is left for another instance or dead-lettered. For each type, it follows one message. If
/// that message keeps returning for the whole timeout, no instance handles the type at that moment. The finding expires, and covers only
/// messages that are older than the timeout, because a newer instance can start at any time. Thread-safe.
/// </summary>
internal sealed class UnknownTypes(TimeSpan timeout, TimeProvider time)
{
    private const int MaxTypes = 1000;

    /// <summary>How long an observation holds. A followed message that stays away for longer was handled by another instance.</summary>
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<string, Sighting> types = new(StringComparer.Ordinal);

    /// <param name="isNew">Whether the consumer has not received this type recently.</param>
    public bool ShouldLeave(string type, GroupMessage message, out bool isNew)
    {
        (string, int, long) position = (message.Topic, message.Partition, message.Offset);
        long now = time.GetTimestamp();
        lock (gate)
        {
            isNew = !types.TryGetValue(type, out Sighting? known) || !IsRecent(known.LastSeen);
            if (timeout == TimeSpan.Zero || (isNew && !TryMakeSpace()))
            {
                return false;
            }

            Sighting sighting = types[type] = isNew ? new Sighting() : known!;
            if (sighting.Position is null)
            {
                (sighting.Position, sighting.FirstSeen) = (position, now);
            }

            bool isOverdue = sighting.TimedOutAt is { } at && IsRecent(at) && time.GetUtcNow() - message.Timestamp >= timeout;
            if (sighting.Position == position)
            {
                sighting.LastSeen = now;
                if (time.GetElapsedTime(sighting.FirstSeen, now) >= timeout)
                {
                    (sighting.TimedOutAt, isOverdue) = (now, true);
                }

                if (isOverdue)
                {
                    sighting.Position = null;
                }
            }

            return !isOverdue;
        }
    }

    private bool IsRecent(long timestamp) => time.GetElapsedTime(timestamp) <= ValidFor;

    private bool TryMakeSpace()
    {
        foreach (string type in types.Count < MaxTypes ? [] : types.Keys.Where(type => !IsRecent(types[type].LastSeen)).ToArray())
        {
            types.Remove(type);
        }

        return types.Count < MaxTypes;
    }

    private sealed class Sighting
    {
        /// <summary>The followed message; null after it was dead-lettered.</summary>
        public (string Topic, int Partition, long Offset)? Position { get; set; }

        public long FirstSeen { get; set; }

        public long LastSeen { get; set; }

        public long? TimedOutAt { get; set; }
    }
}
