namespace GoQueue.Consensus;

/// <summary>The stored metadata is corrupt, incomplete or from a newer version. The message states the recommended action.</summary>
public sealed class MetadataLogUnusableException(string message) : Exception(message);
