namespace GoQueue.Metadata.Schemas;

/// <summary>A setting of a subject or of the whole registry. The numbers are stored in the metadata log.</summary>
public enum SchemaSetting
{
    Compatibility = 1,
    Mode = 2,
}
