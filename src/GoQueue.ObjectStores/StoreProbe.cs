using System.Diagnostics;
using System.Security.Cryptography;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.ObjectStores;

/// <summary>The result of one step of a <see cref="StoreProbe"/>.</summary>
/// <param name="Problem">Null if the step succeeded.</param>
public sealed record ProbeStep(string Name, TimeSpan Duration, string? Problem);

/// <summary>Tries every operation that the broker needs, with one temporary object.</summary>
public sealed class StoreProbe(IObjectStore store)
{
    private const string Prefix = "checks/";
    private const int ContentBytes = 64 << 10;

    private readonly string key = NewKey();
    private readonly byte[] content = RandomNumberGenerator.GetBytes(ContentBytes);

    public static string NewKey() => Prefix + Guid.NewGuid().ToString("N");

    /// <summary>Runs the steps until one fails.</summary>
    /// <param name="sharedKey">An object that another node has written and that must be visible, or null.</param>
    /// <param name="deadline">Fails the running step.</param>
    public async Task<List<ProbeStep>> RunAsync(string? sharedKey, CancellationToken deadline)
    {
        List<ProbeStep> steps = [];
        if (!await RunStepAsync("put", PutAsync))
        {
            return steps;
        }

        if (!await RunStepAsync("get", GetAsync) || !await RunStepAsync("range", ReadRangeAsync) || !await RunStepAsync("list", ListAsync))
        {
            await AttemptAsync(DeleteAsync, deadline);
        }
        else if (await RunStepAsync("delete", DeleteAsync) && sharedKey is not null)
        {
            await RunStepAsync("shared", token => FindSharedAsync(sharedKey, token));
        }

        return steps;

        async Task<bool> RunStepAsync(string name, Func<CancellationToken, Task<string?>> step)
        {
            long started = Stopwatch.GetTimestamp();
            string? problem = await AttemptAsync(step, deadline);
            steps.Add(new ProbeStep(name, Stopwatch.GetElapsedTime(started), problem));
            return problem is null;
        }
    }

    /// <summary>Runs a step, and returns its problem or a timeout.</summary>
    public async Task<string?> AttemptAsync(Func<CancellationToken, Task<string?>> step, CancellationToken deadline)
    {
        try
        {
            return await step(deadline);
        }
        catch (OperationCanceledException)
        {
            return $"object store {store.Url} did not respond in time; check tiering.endpoint, the network and the server's load";
        }
    }

    private async Task<string?> PutAsync(CancellationToken deadline) => (await store.PutAsync(key, [content], deadline))?.Detail;

    private async Task<string?> GetAsync(CancellationToken deadline) =>
        !(await store.GetAsync(key, ContentBytes, deadline)).TryGet(out byte[]? read, out Error error) ? error.Detail
        : read.AsSpan().SequenceEqual(content) ? null
        : "the store returned different bytes than were written";

    private async Task<string?> ReadRangeAsync(CancellationToken deadline)
    {
        byte[] part = new byte[1000];
        return !(await store.ReadAsync(key, part.Length, part, deadline)).TryGet(out int count, out Error error) ? error.Detail
            : part.AsSpan(0, count).SequenceEqual(content.AsSpan(part.Length, part.Length)) ? null
            : "the store returned the wrong bytes for a ranged read";
    }

    private async Task<string?> ListAsync(CancellationToken deadline) =>
        !(await store.ListAsync(Prefix, key[..^1], 1, deadline)).TryGet(out StoredObject[]? listed, out Error error) ? error.Detail
        : listed is [{ Size: ContentBytes } only] && only.Key == key ? null
        : "a new object is missing from the listing; the store must provide read-after-write consistency";

    private async Task<string?> DeleteAsync(CancellationToken deadline) =>
        (await store.DeleteAsync(key, deadline) ?? (await store.GetAsync(key, ContentBytes, deadline)).Error) switch
        {
            { Code: ErrorCode.ObjectNotFound } => null,
            { Code: ErrorCode.None } => "a deleted object is still readable; remove any cache between the broker and the store",
            var error => error.Detail,
        };

    private async Task<string?> FindSharedAsync(string sharedKey, CancellationToken deadline) =>
        (await store.GetAsync(sharedKey, ContentBytes, deadline)).ErrorOrNull() switch
        {
            { Code: ErrorCode.ObjectNotFound } =>
                $"{store.Url} lacks an object that another node has just written; all nodes need the same bucket and prefix, or a shared mount",
            var error => error?.Detail,
        };
}
