namespace GoQueue.Core.ObjectStores;

/// <summary>An entry of an object listing.</summary>
/// <param name="Size">The size in bytes.</param>
/// <param name="Modified">The time of the last put, by the store's clock.</param>
public readonly record struct StoredObject(string Key, long Size, UnixMillis Modified);
