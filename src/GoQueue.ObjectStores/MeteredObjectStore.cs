using System.Diagnostics;
using System.Diagnostics.Metrics;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.ObjectStores;

/// <summary>Records the duration, failures and bytes of the calls to a store.</summary>
public sealed class MeteredObjectStore(IObjectStore store, Meter meter) : IObjectStore
{
    private readonly Histogram<double> durations = meter.CreateHistogram(
        "goqueue.tiering.request.duration",
        "s",
        "Duration of object store requests, including retries.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60] }
    );

    private readonly Counter<long> failures = meter.CreateCounter<long>(
        "goqueue.tiering.request.failures",
        null,
        "Object store requests that failed or timed out."
    );
    private readonly Counter<long> uploaded = meter.CreateCounter<long>(
        "goqueue.tiering.uploaded.bytes",
        "By",
        "Bytes written to the object store."
    );
    private readonly Counter<long> downloaded = meter.CreateCounter<long>(
        "goqueue.tiering.downloaded.bytes",
        "By",
        "Bytes read from the object store."
    );

    public string Url => store.Url;

    public async ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        Error? error = await store.PutAsync(key, content, cancellationToken);
        Record("put", started, error);
        uploaded.Add(error is null ? content.Sum(static part => (long)part.Length) : 0);
        return error;
    }

    public async ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        Result<int> result = await store.ReadAsync(key, position, buffer, cancellationToken);
        Record("get", started, result.Error);
        downloaded.Add(result.IsOk ? result.Value : 0);
        return result;
    }

    public async ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        Result<byte[]> result = await store.GetAsync(key, maxBytes, cancellationToken);
        Record("get", started, result.Error);
        downloaded.Add(result.IsOk ? result.Value.Length : 0);
        return result;
    }

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    )
    {
        long started = Stopwatch.GetTimestamp();
        Result<StoredObject[]> result = await store.ListAsync(prefix, startAfter, maxKeys, cancellationToken);
        Record("list", started, result.Error);
        return result;
    }

    public async ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        Error? error = await store.DeleteAsync(key, cancellationToken);
        Record("delete", started, error);
        return error;
    }

    private void Record(string operation, long started, Error? error)
    {
        KeyValuePair<string, object?> tag = new("operation", operation);
        durations.Record(Stopwatch.GetElapsedTime(started).TotalSeconds, tag);
        failures.Add(error?.Code == ErrorCode.ObjectStoreUnavailable ? 1 : 0, tag);
    }
}
