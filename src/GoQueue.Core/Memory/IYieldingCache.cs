namespace GoQueue.Core;

/// <summary>A cache whose memory can be reclaimed at any time, because its content can be read from disk.</summary>
public interface IYieldingCache
{
    /// <summary>Evicts the older half of the cache, or everything if nothing was added since the last call. Thread-safe.</summary>
    void Yield();
}
