using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Tests.Tiering;

/// <summary>An in-memory store that applies one chosen fault to every request.</summary>
internal sealed class ScriptedStore : IObjectStore
{
    private static readonly Error Unavailable = new(ErrorCode.ObjectStoreUnavailable, "the store is down");

    private int gets;
    private long readBytes;

    public string Url => "memory:";

    public StoreFault Fault { get; set; }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    public string[] Keys => [.. Objects.Keys.Order(StringComparer.Ordinal)];

    public int Gets => Volatile.Read(ref gets);

    public long ReadBytes => Volatile.Read(ref readBytes);

    public ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        StoreFault fault = Fault;
        if (fault is not (StoreFault.Down or StoreFault.DroppedPuts))
        {
            Objects[key] = [.. content.SelectMany(static part => part.ToArray())];
        }

        return new(fault is StoreFault.Down or StoreFault.LostPutResponse ? Unavailable : ObjectKey.Validate(key));
    }

    public async ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref gets);
        Interlocked.Add(ref readBytes, buffer.Length);
        await Task.Delay(Fault == StoreFault.Hanging ? Timeout.Infinite : 0, cancellationToken);
        if (!(await GetAsync(key, int.MaxValue, cancellationToken)).TryGet(out byte[]? bytes, out Error error))
        {
            return error;
        }

        bytes.AsMemory((int)position, buffer.Length).CopyTo(buffer);
        if (Fault == StoreFault.WrongBytes || (Fault == StoreFault.WrongData && position == 0))
        {
            buffer.Span[7] ^= 1;
        }

        return buffer.Length;
    }

    public ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        Fault == StoreFault.Down ? new(Unavailable)
        : Objects.TryGetValue(key, out byte[]? bytes) ? new(bytes)
        : new(new Error(ErrorCode.ObjectNotFound, key));

    public ValueTask<Result<StoredObject[]>> ListAsync(string prefix, string? startAfter, int maxKeys, CancellationToken cancellationToken)
    {
        IEnumerable<string> keys = Keys.Where(key =>
            key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(key, startAfter) > 0
        );
        return Fault == StoreFault.Down
            ? new(Unavailable)
            : new(keys.Take(maxKeys).Select(static key => new StoredObject(key, 1, default)).ToArray());
    }

    public ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        if (Fault == StoreFault.Down)
        {
            return new(Unavailable);
        }

        Objects.TryRemove(key, out _);
        return default;
    }
}
