using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Storage.Tiering;

/// <summary>A range that is ready for upload. Owns its buffer.</summary>
public sealed record RangeObject(TieredRange Range, SharedBuffer Bytes) : IDisposable
{
    public void Dispose() => Bytes.Release();
}
