using GoQueue.Core;

namespace GoQueue.ObjectStores;

/// <summary>The errors that all stores share.</summary>
internal static class StoreErrors
{
    public static Error Unavailable(string store, string reason) =>
        new(ErrorCode.ObjectStoreUnavailable, $"object store {store}: {reason}");

    public static Error TimedOut(string store, TimeSpan timeout) =>
        Unavailable(store, $"no response within {(long)timeout.TotalMilliseconds} ms");

    public static Error NotFound(string store, string key) => new(ErrorCode.ObjectNotFound, $"object {store}/{key} does not exist");

    public static Error TooLarge(string store, string key, long size, int limit) =>
        new(ErrorCode.CorruptLog, $"object {store}/{key} has {size} bytes, but at most {limit} were expected");

    public static Error? ErrorOrNull<T>(this Result<T> result) => result.IsOk ? null : result.Error;
}
