using System.Text.Json.Serialization;

namespace GoQueue.Cli.Import;

/// <summary>
/// A message of the journal: the progress of a partition, or the state of a topic. Older releases use only the positional fields.
/// </summary>
/// <param name="Runs">Source offset, target offset and count of each copied range.</param>
internal sealed record JournalEntry(string Source, string Topic, int Partition, long Next, long[][] Runs)
{
    public TopicState? State { get; init; }

    /// <summary>True if the earlier entries of the topic belong to a target topic that was deleted.</summary>
    public bool? StartsOver { get; init; }

    /// <summary>The target offsets that the import has committed, by group.</summary>
    public Dictionary<string, long>? Commits { get; init; }
}

/// <summary>Identifies a source topic and its copy. The ids are null in an import that an older release began.</summary>
/// <param name="Relaxed">The original values of the settings that <see cref="RelaxedLimits"/> has suspended.</param>
internal sealed record TopicState(string? SourceId, string? TargetId, Dictionary<string, string> Relaxed);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(JournalEntry))]
internal sealed partial class JournalJson : JsonSerializerContext;
