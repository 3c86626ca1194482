using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>The next offset of each subscription that lacks copies, and the publishes that wait for them. Thread-safe.</summary>
/// <remarks>A subscription lags from a failure or a timeout until it has caught up. Publishes do not wait for it meanwhile.</remarks>
internal sealed class RelayPositions
{
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, Position> positions = [];
    private readonly PriorityQueue<TaskCompletionSource, Offset> waiting = new();
    private TaskCompletionSource changed = NewSignal();

    /// <summary>The offset up to which the entries are assigned to their subscriptions.</summary>
    private Offset read;

    /// <summary>The last chunk, which the subscriptions that do not lag share.</summary>
    private LogChunk? last;

    private bool isClosed;

    private Offset Relayed => positions.Values.Aggregate(read, static (least, one) => one.Lags ? least : Offset.Min(least, one.Next));

    /// <summary>Returns the subscriptions that need a loop.</summary>
    public List<Guid> Restore(SnsProgress stored)
    {
        lock (gate)
        {
            read = stored.Relayed;
            return
            [
                .. stored
                    .Lagging.Where(one => positions.TryAdd(one.Key, new Position(one.Value, Lags: true)))
                    .Select(static one => one.Key),
            ];
        }
    }

    /// <summary>Assigns the next entries of the log. Returns the subscriptions that need a loop.</summary>
    public List<Guid> Add(LogChunk chunk)
    {
        lock (gate)
        {
            List<Guid> added = [];
            foreach (LogEntry entry in chunk.Entries)
            {
                added.AddRange(entry.Subscriptions.Where(id => positions.TryAdd(id, new Position(entry.Offset, Lags: false))));
            }

            read = chunk.End;
            last = chunk;
            Signal();
            return added;
        }
    }

    /// <summary>Returns null if the subscription has all its copies. Its loop must then end.</summary>
    public RelayWork? FindWork(Guid subscription)
    {
        lock (gate)
        {
            Offset next = positions[subscription].Next;
            if (next < read)
            {
                return new RelayWork(next, read, last?.First <= next ? last : null);
            }

            positions.Remove(subscription);
            Signal();
            return null;
        }
    }

    /// <param name="work">What the subscription has attempted.</param>
    public void Advance(Guid subscription, RelayWork work, Offset next, bool hasFailed)
    {
        lock (gate)
        {
            positions[subscription] = new Position(next, hasFailed || (positions[subscription].Lags && next < work.End));
            Signal();
        }
    }

    /// <summary>Waits until each subscription has its copies before an offset, or lags.</summary>
    public async Task WaitAsync(Offset end, TimeSpan timeout, TimeProvider time)
    {
        TaskCompletionSource relayed = NewSignal();
        lock (gate)
        {
            waiting.Enqueue(relayed, end);
            Signal();
        }

        await relayed.CompletedAsync(timeout, time, CancellationToken.None);
        lock (gate)
        {
            foreach ((Guid id, Position slow) in positions.Where(one => !one.Value.Lags && one.Value.Next < end).ToArray())
            {
                positions[id] = slow with { Lags = true };
            }

            Signal();
        }
    }

    /// <summary>Returns the progress, and a signal that completes after its next change.</summary>
    public (SnsProgress Progress, TaskCompletionSource Changed) Observe()
    {
        lock (gate)
        {
            changed = NewSignal();
            Offset relayed = Relayed;
            return (
                new SnsProgress(
                    relayed,
                    positions
                        .Where(static one => one.Value.Lags)
                        .ToImmutableSortedDictionary(static one => one.Key, one => Offset.Min(one.Value.Next, relayed))
                ),
                changed
            );
        }
    }

    /// <summary>Ends the waits. Their messages are in the log, so the next relay delivers them.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            Signal();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Signal()
    {
        Offset relayed = Relayed;
        if (relayed == read)
        {
            last = null;
        }

        while (waiting.TryPeek(out _, out Offset end) && (end <= relayed || isClosed))
        {
            waiting.Dequeue().TrySetResult();
        }

        changed.TrySetResult();
    }

    private readonly record struct Position(Offset Next, bool Lags);
}

/// <summary>The offsets that a subscription must still go through.</summary>
/// <param name="Chunk">Contains the next offset; null if the log must be read.</param>
internal sealed record RelayWork(Offset Next, Offset End, LogChunk? Chunk);
