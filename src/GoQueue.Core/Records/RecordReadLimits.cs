namespace GoQueue.Core.Records;

/// <summary>Limits for decoding records.</summary>
/// <param name="MaxDecompressedBytes">
/// The maximum decompressed size of one batch's records, enforced during decompression. It bounds the memory that a malicious batch can
/// use.
/// </param>
public readonly record struct RecordReadLimits(int MaxDecompressedBytes)
{
    /// <summary>64 MiB, far above the decompressed size of a realistic batch of the default size.</summary>
    public static readonly RecordReadLimits Default = new(64 << 20);
}
