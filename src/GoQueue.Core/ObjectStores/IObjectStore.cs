namespace GoQueue.Core.ObjectStores;

/// <summary>A bucket or directory of objects. Keys are relative to the store's prefix; see <see cref="ObjectKey"/>.</summary>
/// <remarks>
/// All methods are thread-safe and have their own deadline. Every failure of the store is returned as
/// <see cref="ErrorCode.ObjectStoreUnavailable"/>; only cancellation throws. A put or delete that failed or was cancelled can still take
/// effect later. A store can return wrong bytes, so callers verify their own checksums. Buffers are not used after a call has completed.
/// </remarks>
public interface IObjectStore
{
    /// <summary>The store's URL, without credentials.</summary>
    string Url { get; }

    /// <summary>Atomically and durably creates or replaces an object with the concatenation of <paramref name="content"/>.</summary>
    ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken);

    /// <summary>
    /// Fills a non-empty buffer from a byte position, and returns the number of bytes read. The number is smaller than the buffer only at
    /// the end of the object. Returns <see cref="ErrorCode.ObjectNotFound"/> if the store is available and lacks the object.
    /// </summary>
    ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>
    /// Returns a whole object. Other error codes: <see cref="ErrorCode.ObjectNotFound"/>, and <see cref="ErrorCode.CorruptLog"/> if the
    /// object is larger than <paramref name="maxBytes"/>.
    /// </summary>
    ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken);

    /// <summary>
    /// Lists the keys with a prefix in ordinal order. Returns fewer than <paramref name="maxKeys"/> only at the end of the listing.
    /// </summary>
    /// <param name="startAfter">The last key of the previous page, or null.</param>
    ValueTask<Result<StoredObject[]>> ListAsync(string prefix, string? startAfter, int maxKeys, CancellationToken cancellationToken);

    /// <summary>Deletes an object. Deleting a missing object succeeds.</summary>
    ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken);
}
