namespace GoQueue.Core;

/// <summary>
/// How a new version of a subject must be compatible with earlier versions (S1). The numbers are stored in the metadata log.
/// </summary>
public enum CompatibilityLevel
{
    None = 1,

    /// <summary>The new schema can read data written with the latest schema.</summary>
    Backward = 2,
    BackwardTransitive = 3,

    /// <summary>The latest schema can read data written with the new schema.</summary>
    Forward = 4,
    ForwardTransitive = 5,

    /// <summary>Both backward and forward compatible.</summary>
    Full = 6,
    FullTransitive = 7,
}
