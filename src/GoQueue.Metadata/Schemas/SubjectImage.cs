using GoQueue.Core;

namespace GoQueue.Metadata.Schemas;

/// <summary>A subject: the schema versions of one kind of data, such as the values of a topic.</summary>
public sealed record SubjectImage
{
    public required string Name { get; init; }

    /// <summary>The versions in ascending order, including soft-deleted ones. Empty if the subject has only settings.</summary>
    public IReadOnlyList<SubjectVersion> Versions { get; init; } = [];

    /// <summary>The compatibility level; null to use the registry's.</summary>
    public CompatibilityLevel? Compatibility { get; init; }

    /// <summary>The mode; null to use the registry's.</summary>
    public SchemaMode? Mode { get; init; }

    /// <summary>One more than the log position of its last change; 0 before the first.</summary>
    public long Revision { get; init; }

    public IEnumerable<SubjectVersion> Live => Versions.Where(static version => !version.IsDeleted);

    public bool IsLive => Live.Any();

    /// <summary>True if the subject has any versions or settings.</summary>
    internal bool IsNeeded => Versions.Count > 0 || Compatibility is not null || Mode is not null;

    /// <summary>Finds a live or soft-deleted version. Returns null if it never existed or was permanently deleted.</summary>
    public SubjectVersion? Find(int version)
    {
        foreach (SubjectVersion known in Versions)
        {
            if (known.Version == version)
            {
                return known;
            }
        }

        return null;
    }
}
