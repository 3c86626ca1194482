using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Storage.Tiering;

/// <summary>A range that is ready for upload. Owns its buffers.</summary>
/// <param name="Parts">The chunks, followed by the footer.</param>
public sealed record RangeObject(TieredRange Range, IReadOnlyList<SharedBuffer> Parts) : IDisposable
{
    public void Dispose()
    {
        foreach (SharedBuffer part in Parts)
        {
            part.Release();
        }
    }
}
