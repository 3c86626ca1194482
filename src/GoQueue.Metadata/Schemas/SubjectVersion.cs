namespace GoQueue.Metadata.Schemas;

/// <param name="Version">1 or more.</param>
/// <param name="IsDeleted">True if soft-deleted: the version is hidden from producers, but its schema can still be read by id.</param>
public readonly record struct SubjectVersion(int Version, int SchemaId, bool IsDeleted);
