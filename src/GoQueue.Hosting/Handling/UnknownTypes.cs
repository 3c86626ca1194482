using System.Diagnostics;
using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>
/// Decides whether a message of an unknown type is left for another instance or dead-lettered. For each type, it follows one message. If
/// that message keeps returning for the whole timeout, no instance handles the type. Thread-safe.
/// </summary>
internal sealed class UnknownTypes(TimeSpan timeout)
{
    /// <summary>How long the consumer keeps such a message before it releases it.</summary>
    public static readonly TimeSpan ReleaseDelay = TimeSpan.FromSeconds(1);

    private const int MaxTypes = 1000;

    /// <summary>A followed message that has not returned for this long was handled by another instance.</summary>
    private static readonly TimeSpan TakenAfter = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<string, Sighting> types = new(StringComparer.Ordinal);

    /// <param name="isNew">Whether the consumer has not received this type recently.</param>
    public bool ShouldLeave(string type, GroupMessage message, out bool isNew)
    {
        (string, int, long) position = (message.Topic, message.Partition, message.Offset);
        long now = Stopwatch.GetTimestamp();
        lock (gate)
        {
            isNew = !types.TryGetValue(type, out Sighting? known) || HasEnded(known);
            if (isNew && !TryMakeSpace())
            {
                return false;
            }

            Sighting sighting = isNew ? new Sighting(position, now, now) : known!;
            if (sighting.Position == position || IsUnhandled(sighting))
            {
                types[type] = sighting = sighting with { LastSeen = now };
            }

            return !IsUnhandled(sighting);
        }
    }

    private bool IsUnhandled(Sighting sighting) => Stopwatch.GetElapsedTime(sighting.FirstSeen, sighting.LastSeen) >= timeout;

    private bool HasEnded(Sighting sighting) => Stopwatch.GetElapsedTime(sighting.LastSeen) > TakenAfter;

    private bool TryMakeSpace()
    {
        foreach (string type in types.Count < MaxTypes ? [] : types.Keys.Where(type => HasEnded(types[type])).ToArray())
        {
            types.Remove(type);
        }

        return types.Count < MaxTypes;
    }

    private sealed record Sighting((string Topic, int Partition, long Offset) Position, long FirstSeen, long LastSeen);
}
