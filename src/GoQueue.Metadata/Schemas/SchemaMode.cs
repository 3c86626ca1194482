namespace GoQueue.Metadata.Schemas;

/// <summary>The mode of a subject or of the registry. The numbers are stored in the metadata log.</summary>
public enum SchemaMode
{
    ReadWrite = 1,
    ReadOnly = 2,

    /// <summary>Makes the whole registry read-only, overriding subject modes.</summary>
    ReadOnlyOverride = 3,

    /// <summary>Schemas are registered with their ids and versions from another registry.</summary>
    Import = 4,
}
