using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Storage.Directories;

/// <summary>An in-memory object store for tests and the simulator. Its faults are off by default and are determined by the seed.</summary>
internal sealed class FaultyObjectStore(TimeProvider time, int seed) : IObjectStore
{
    private static readonly Error Failure = new(ErrorCode.ObjectStoreUnavailable, "the simulated object store failed");

    private readonly Lock gate = new();
    private readonly Random random = new(seed);
    private readonly SortedDictionary<string, (byte[] Content, UnixMillis Modified)> objects = new(StringComparer.Ordinal);
    private readonly PriorityQueue<Action, TimeSpan> late = new();

    public string Url => "memory://store";

    /// <summary>Whether every call fails without effect.</summary>
    public bool IsDown { get; set; }

    /// <summary>Each call takes a random time up to this.</summary>
    public TimeSpan MaxDelay { get; set; }

    /// <summary>The fraction of calls that fail without effect, as under throttling.</summary>
    public double FailureRate { get; set; }

    /// <summary>The fraction of puts and deletes that fail, and take effect up to <see cref="MaxLateness"/> later.</summary>
    public double LateWriteRate { get; set; }

    public TimeSpan MaxLateness { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The fraction of reads that return one flipped bit. The object stays intact.</summary>
    public double CorruptionRate { get; set; }

    /// <summary>The number of puts that took effect.</summary>
    public long Puts { get; private set; }

    /// <summary>The number of reads that found their object.</summary>
    public long Reads { get; private set; }

    /// <summary>Returns all keys in order, without faults.</summary>
    public string[] Keys()
    {
        lock (gate)
        {
            ApplyLateWrites();
            return [.. objects.Keys];
        }
    }

    /// <summary>Turns all faults off. Late writes still take effect.</summary>
    public void Heal() => (IsDown, MaxDelay, FailureRate, LateWriteRate, CorruptionRate) = (false, TimeSpan.Zero, 0, 0, 0);

    public ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        byte[] copy = new byte[content.Sum(static part => part.Length)];
        int position = 0;
        foreach (ReadOnlyMemory<byte> part in content)
        {
            part.CopyTo(copy.AsMemory(position));
            position += part.Length;
        }

        return WriteAsync(key, Put, cancellationToken);

        void Put()
        {
            objects[key] = (copy, UnixMillis.From(time));
            Puts++;
        }
    }

    public ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken) =>
        FindAsync<int>(key, content => Copy(content.AsSpan((int)Math.Min(position, content.Length)), buffer.Span), cancellationToken);

    public ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken)
    {
        return FindAsync(key, Get, cancellationToken);

        Result<byte[]> Get(byte[] content)
        {
            byte[] copy = new byte[content.Length];
            return Copy(content, copy) <= maxBytes ? copy : new Error(ErrorCode.CorruptLog, $"object {key} has more than {maxBytes} bytes");
        }
    }

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    )
    {
        return ObjectKey.ValidatePrefix(prefix) ?? await CallAsync(List, cancellationToken);

        Result<StoredObject[]> List() =>
            objects
                .Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(entry.Key, startAfter) > 0)
                .Take(maxKeys)
                .Select(static entry => new StoredObject(entry.Key, entry.Value.Content.Length, entry.Value.Modified))
                .ToArray();
    }

    public ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken) =>
        WriteAsync(key, () => objects.Remove(key), cancellationToken);

    private async ValueTask<Error?> WriteAsync(string key, Action change, CancellationToken cancellationToken)
    {
        Result<bool> result = ObjectKey.Validate(key) ?? await CallAsync(Write, cancellationToken);
        return result.IsOk ? null : result.Error;

        Result<bool> Write()
        {
            if (Draw() < LateWriteRate)
            {
                late.Enqueue(change, time.GetElapsedTime(0) + (MaxLateness * Draw()));
                return Failure;
            }

            change();
            return true;
        }
    }

    private async ValueTask<Result<T>> FindAsync<T>(string key, Func<byte[], Result<T>> read, CancellationToken cancellationToken)
    {
        return ObjectKey.Validate(key) ?? await CallAsync(Find, cancellationToken);

        Result<T> Find() =>
            objects.TryGetValue(key, out (byte[] Content, UnixMillis) found)
                ? read(found.Content)
                : new Error(ErrorCode.ObjectNotFound, $"object {key} does not exist");
    }

    private async ValueTask<Result<T>> CallAsync<T>(Func<Result<T>> call, CancellationToken cancellationToken)
    {
        await Task.Delay(MaxDelay * Draw(), time, cancellationToken);
        lock (gate)
        {
            ApplyLateWrites();
            return IsDown || Draw() < FailureRate ? Failure : call();
        }
    }

    private void ApplyLateWrites()
    {
        while (late.TryPeek(out _, out TimeSpan due) && due <= time.GetElapsedTime(0))
        {
            late.Dequeue()();
        }
    }

    private int Copy(ReadOnlySpan<byte> from, Span<byte> to)
    {
        Reads++;
        int count = Math.Min(from.Length, to.Length);
        from[..count].CopyTo(to);
        if (count > 0 && Draw() < CorruptionRate)
        {
            to[(int)(count * Draw())] ^= 1;
        }

        return count;
    }

    private double Draw()
    {
        lock (gate)
        {
            return random.NextDouble();
        }
    }
}
