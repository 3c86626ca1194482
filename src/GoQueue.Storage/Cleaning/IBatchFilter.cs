using GoQueue.Core;

namespace GoQueue.Storage.Cleaning;

/// <summary>Decides which parts of a batch a <see cref="Pass"/> copies.</summary>
internal interface IBatchFilter : IDisposable
{
    /// <summary>Returns the remaining batch, whose reference the caller owns, or null if the batch is dropped.</summary>
    /// <param name="isProducerGone">True if the batch is so old that its producer's state has expired.</param>
    Result<SharedBuffer?> Filter(ReadOnlySpan<byte> batch, bool isProducerGone);
}
