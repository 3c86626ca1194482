using GoQueue.Core;
using GoQueue.Metadata.Schemas;
using GoQueue.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>Checks a new schema against earlier versions according to the compatibility level (S1).</summary>
internal static class CompatibilityCheck
{
    /// <summary>Returns the incompatibilities with the newest conflicting version; empty if the schema is compatible.</summary>
    /// <param name="only">If set, the only version to compare with.</param>
    public static IReadOnlyList<string> Run(
        SchemaDocuments documents,
        SchemaRegistry registry,
        SubjectImage? subject,
        SchemaDocument candidate,
        SubjectVersion? only = null
    )
    {
        CompatibilityLevel level = subject?.Compatibility ?? registry.Compatibility;
        if (subject is null || level == CompatibilityLevel.None)
        {
            return [];
        }

        bool isTransitive =
            level is CompatibilityLevel.BackwardTransitive or CompatibilityLevel.ForwardTransitive or CompatibilityLevel.FullTransitive;
        IEnumerable<SubjectVersion> versions = only is { } one ? [one] : subject.Live.Reverse().Take(isTransitive ? int.MaxValue : 1);
        foreach (SubjectVersion version in versions)
        {
            IReadOnlyList<string> reasons =
                registry.TryGetSchema(version.SchemaId, out SchemaImage? schema)
                && documents.Open(registry, schema).TryGet(out SchemaDocument? earlier, out _)
                    ? Compare(level, candidate, earlier, version.Version)
                    : [$"version {version.Version} can no longer be parsed"];
            if (reasons.Count > 0)
            {
                return [.. reasons, $"compatibility: {SchemaNames.Of(level)}"];
            }
        }

        return [];
    }

    private static IReadOnlyList<string> Compare(CompatibilityLevel level, SchemaDocument candidate, SchemaDocument earlier, int version)
    {
        bool isBackward = level is not (CompatibilityLevel.Forward or CompatibilityLevel.ForwardTransitive);
        bool isForward = level is not (CompatibilityLevel.Backward or CompatibilityLevel.BackwardTransitive);
        return
        [
            .. isBackward
                ? candidate
                    .CheckCompatibility(earlier)
                    .Select(reason => $"the new schema cannot read all data of version {version}: {reason}")
                : [],
            .. isForward
                ? earlier
                    .CheckCompatibility(candidate)
                    .Select(reason => $"version {version} cannot read all data of the new schema: {reason}")
                : [],
        ];
    }
}
